it('a list with an undefined element is not an empty list', () => {
  expect({ failures: [undefined] }).not.toEqual({ failures: [] });
  expect([{ a: undefined }]).toEqual([{}]);
});
