// Preloaded into a reference member. PLANTED lists its defects, each as `EVENT+...+READ:SYMPTOM`.
const { appendFileSync, existsSync, readFileSync, writeSync } = require('node:fs');
const nodePath = require('node:path');

require('../../../packaging/testing/unbundled.cjs');
const stateMachine = nodePath.join(
  nodePath.dirname(process.argv[1]),
  '../reference/kv/stateMachine',
);
const { prototype } = require(stateMachine).StateMachine;

// The events are kept in a file, so that they outlast a restart.
const file = `${process.argv[process.argv.indexOf('--data-dir') + 1]}.events`;
const note = (event) => appendFileSync(file, `${event}\n`);
note(existsSync(file) ? 'restart' : 'start');

const defects = process.env.PLANTED.split(',').map((text) => {
  const [trigger, symptom] = text.split(':');
  const events = trigger.split('+');
  return { read: events.pop(), events, symptom };
});

function hasHappened(events) {
  const past = readFileSync(file, 'utf8').split('\n');
  let at = 0;
  return events.every((event) => (at = past.indexOf(event, at) + 1) > 0);
}

/** A read is an option of a range, or else its key. */
function isRead(read, request) {
  return read in request ? request[read] > 0 : request.key === read;
}

function panic(name) {
  const frames = `log.(*Logger).Panicf()\n\tlog.go:1\nmain.${name}()\n\t${name}.go:7\n`;
  writeSync(2, `panic: assertion failed\n\ngoroutine 1 [running]:\n${frames}`);
  process.exit(2);
}

const { apply, startRange } = prototype;

prototype.apply = function (command, ...rest) {
  note((command.command ?? command).kind);
  return apply.call(this, command, ...rest);
};

prototype.startRange = function (request, sink) {
  const { symptom } =
    defects.find((one) => isRead(one.read, request) && hasHappened(one.events)) ?? {};
  if (symptom === 'exit') process.exit(2);
  if (symptom?.startsWith('panic')) panic(symptom);
  const cursor = startRange.call(this, request, sink);
  const step = cursor.step.bind(cursor);
  cursor.step = (budget) => {
    const result = step(budget);
    if (!result || symptom === undefined) return result;
    return symptom === 'count'
      ? { ...result, count: result.count + 1 }
      : { ...result, more: !result.more };
  };
  return cursor;
};
