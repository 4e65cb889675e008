/** Handles the copy buttons, which copy the text of the preceding element. */
globalThis.document.addEventListener('click', async ({ target }) => {
  const button = target.closest('button[data-copy]');
  if (!button) return;
  const text = button.previousElementSibling;
  try {
    await globalThis.navigator.clipboard.writeText(text.textContent);
    button.textContent = 'copied';
  } catch {
    // There is no clipboard API over plain HTTP, so select the text instead.
    globalThis.getSelection().selectAllChildren(text);
    button.textContent = 'selected';
  }
});
