/** Shares CPU time fairly between the requests of all clients, and rejects requests that would wait too long. */
export { FairQueue, type QueuedRequest } from "./fair-queue.ts";
export { Fifo } from "./fifo.ts";
