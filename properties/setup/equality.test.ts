it('a list with an undefined element is not an empty list', () => {
  expect({ failures: [undefined] }).not.toEqual({ failures: [] });
  expect([{ a: undefined }]).toEqual([{}]);
});

it.each([
  [{ a: [1, { b: 2 }] }, { a: [1, { b: 3 }] }],
  [{ a: 1 }, { a: 1, b: 2 }],
  [{ a: undefined }, { b: 1 }],
  [{ [Symbol.for('a')]: 1 }, { [Symbol.for('a')]: 2 }],
  [[0], [-0]],
  [[], {}],
  [new Map([[1, 1]]), new Map([[1, 2]])],
  [new Date(1), new Date(2)],
  [Buffer.from('a'), Buffer.from('b')],
])('the shortcut for plain data does not take %p for %p', (a, b) => {
  expect(a).not.toEqual(b);
  expect(b).not.toEqual(a);
});

it('circular values are still compared', () => {
  const circular = (value: number) => {
    const list: unknown[] = [];
    list.push(list, list, value);
    return list;
  };
  expect(circular(1)).toEqual(circular(1));
  expect(circular(1)).not.toEqual(circular(2));
});
