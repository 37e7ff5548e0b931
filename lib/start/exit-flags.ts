/**
 * V8 flags for programs that keep their heap small. Since Node 22, `process.exit()` hangs if the baseline compiler's
 * thread happens to be waiting for a garbage collection, which is likely with a small heap.
 */
export const safeExitFlags = ["--no-concurrent-sparkplug"];
