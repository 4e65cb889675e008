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

// A page that a web server delivers cannot know where its reader will put the files.
if (globalThis.location.protocol === 'file:') {
  const folder = decodeURIComponent(new URL('.', globalThis.location.href).pathname);
  const quoted = (path) => (/^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`);
  for (const text of globalThis.document.querySelectorAll('.copyable pre')) {
    text.textContent = text.textContent.replaceAll(/'?THIS_FOLDER\/([^\s']*)'?/g, (_, file) =>
      quoted(folder + file),
    );
  }
}
