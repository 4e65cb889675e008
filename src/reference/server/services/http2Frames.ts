/** The framing of HTTP/2 (RFC 9113), as far as the client port reads it. */
export const PREFACE_BYTES = 24;
export const FRAME_HEAD_BYTES = 9;
export const FrameType = { headers: 1, settings: 4, ping: 6 } as const;
