/**
 * The clients of a Go cluster, as Maelstrom has them: each talks to one node, numbers its requests
 * from 1, and receives only the responses that are addressed to it.
 */

import type { Body, Message } from './protocol';

type OnReply = (reply: Body, from: number) => void;

/** The senders that are no clients of a plan. */
export const senders = { init: -2, operator: -1 } as const;
const RESULT_TYPE = /^(?:init|read|write|cas)_ok$/;

interface Connection {
  lastId: number;
  readonly pending: Map<unknown, { readonly type: string; readonly onReply: OnReply }>;
}

export interface SentRequest {
  readonly line: string;
  readonly body: Body;
  /** Stops waiting, and returns whether there has been no response. */
  readonly cancel: () => boolean;
}

export class Connections {
  private readonly byName = new Map<string, Connection>();

  constructor(private readonly nodeNames: readonly string[]) {}

  /** Numbers a request, and waits for its response from any node, since it may be forwarded. */
  open(client: number, to: number, request: Body, onReply: OnReply): SentRequest {
    const src = `c${(client - senders.init) * this.nodeNames.length + to}`;
    const connection = this.byName.get(src) ?? { lastId: 0, pending: new Map() };
    this.byName.set(src, connection);
    const id = ++connection.lastId;
    connection.pending.set(id, { type: request.type, onReply });
    const body = { ...request, msg_id: id };
    const line = JSON.stringify({ id, src, dest: this.nodeNames[to], body });
    return { line, body, cancel: () => connection.pending.delete(id) };
  }

  /** Passes a response to its client. Returns what is wrong if it belongs to another request. */
  receive({ dest, body }: Message, from: number): string | undefined {
    const { type, in_reply_to: id = 0 } = body;
    const connection = this.byName.get(dest);
    const request = connection?.pending.get(id);
    const lastId = connection?.lastId ?? 0;
    if (id > lastId) {
      const [waiting] = [...this.byName].find(([, { pending }]) => pending.has(id)) ?? [];
      const hint = waiting === undefined ? '' : `; ${waiting} is waiting for that number`;
      return `sent "${type}" to ${dest} in reply to ${id}, which ${dest} has never sent${hint}`;
    }
    // A node may respond twice, for example when it applies its log again after a restart.
    if (request === undefined) return undefined;
    if (RESULT_TYPE.test(type) && type !== `${request.type}_ok`) {
      // A node that keeps one result per client may repeat it for a request that was overtaken.
      if (id < lastId) return undefined;
      const hint = 'each client numbers its own requests, so msg_id alone does not identify one';
      return `responded to "${request.type}" ${id} of ${dest} with "${type}"; ${hint}`;
    }
    connection!.pending.delete(id);
    request.onReply(body, from);
    return undefined;
  }
}
