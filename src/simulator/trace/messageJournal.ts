/** Keeps the most recent messages of a run, for the diagram of a failure. Off by default. */
import type { Message } from '../../reference/raft/types';

export interface JournalledMessage {
  readonly message: Message;
  readonly sentUs: number;
  /** When the message arrived; undefined if it was dropped. */
  readonly atUs: number | undefined;
}

export class MessageJournal {
  private messages: JournalledMessage[] = [];

  constructor(private readonly messagesMax: number) {}

  add(message: Message, sentUs: number, atUs: number | undefined): void {
    this.messages.push({ message, sentUs, atUs });
    if (this.messages.length > 2 * this.messagesMax) this.messages = this.newest();
  }

  /** Returns the most recent messages in order of arrival. */
  newest(): JournalledMessage[] {
    return this.messages.slice(-this.messagesMax);
  }
}
