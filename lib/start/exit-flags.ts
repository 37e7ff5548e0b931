/**
 * V8 flags for programs that keep their heap small. Since Node 22, `process.exit()` hangs if the background thread of
 * V8's baseline compiler (Sparkplug) happens to be waiting for a garbage collection, which is likely with a small heap.
 * These flags turn that thread off.
 */
export const safeExitFlags = ["--no-concurrent-sparkplug"];
