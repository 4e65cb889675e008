/** The bounded-memory check and the statistics behind it. */
export * from './boundedMemory';
export * from './entryWindow';
export * from './robustSlope';
