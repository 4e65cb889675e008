/** File descriptor of the extra pipe by which a command notices that its worker has died. */
export const LIFELINE = 3;
