/**
 * Flags of V8 for programs that keep their heap small. Since Node 22, `process.exit()` hangs if the baseline compiler's
 * thread is waiting for a garbage collection at that moment, which a small heap makes likely.
 */
export const safeExitFlags = ["--no-concurrent-sparkplug"];
