/** Lets the requests of all clients take turns, and rejects those that would wait too long. */
export { FairQueue, type QueuedRequest } from "./fair-queue.ts";
export { Fifo } from "./fifo.ts";
