/** Tests the reading of Go's profiles. */
import { grownSites, sitesIn } from './sites';

function record(head: string, ...functions: readonly string[]): string {
  const frames = functions.map((one) => {
    const [name, file = '/src/code.go:7'] = one.split(' ');
    return `#\t0x4f\t${name}+0x1c\t\t${file}\n`;
  });
  return `${head} @ 0x4f 0x5e\n${frames.join('')}\n`;
}

const heap = (...records: readonly string[]) =>
  sitesIn(`heap profile: 1: 1 [1: 1] @ heap/262144\n${records.join('')}`);

test('many small objects outweigh one large one, and a steady site is not named', () => {
  const steady = record('90: 9000 [90: 9000]', 'example.org/raft.append');
  const after = heap(
    steady,
    record('1: 200000 [1: 200000]', 'example.org/buffer.grow'),
    record(
      '30: 960 [30: 960]',
      'runtime.mapassign',
      'example.org/lease.(*lessor).Grant',
      'main.run',
    ),
  );
  expect(grownSites(heap(steady), after).map(({ frames }) => frames)).toEqual([
    'lease.(*lessor).Grant (code.go:7) < main.run (code.go:7)',
    'buffer.grow (code.go:7)',
  ]);
});

const decoding = ['reflect.New', 'google.golang.org/protobuf/proto.Unmarshal'];
const HANDLER = 'example.org/pb._KV_Put_Handler /src/rpc.pb.go:9';

test.each([
  ['server.Store.apply', true, [...decoding, HANDLER, 'example.org/server.(*Store).apply.func2']],
  ['pb._KV_Put_Handler', false, [...decoding, HANDLER]],
  ['proto.Unmarshal', false, decoding],
  ['tree.Tree.Add', true, ['context.WithCancel', 'mystore/tree.(*Tree[go.shape.*a/b.C]).Add']],
  [
    'hub.publish',
    true,
    ['emit node:events:5', 'write /node_modules/a/b.js:1', 'publish src/hub.ts'],
  ],
])("the site %s is named by the store's own frame, if it has one", (name, isOwn, stack) => {
  expect([...heap(record('1: 64 [1: 64]', ...stack)).values()]).toMatchObject([{ name, isOwn }]);
});

test('goroutines are named by where they wait', () => {
  const profile = (count: number) =>
    sitesIn(`goroutine profile: total 9\n${record(`${count}`, 'main.loop')}`);
  expect(grownSites(profile(1), profile(65))).toMatchObject([{ name: 'main.loop', amount: 64 }]);
  expect(grownSites(profile(65), profile(65))).toEqual([]);
});
