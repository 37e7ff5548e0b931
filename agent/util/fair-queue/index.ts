/** Gives the requests of all clients their turns, and refuses those that would wait too long. */
export { FairQueue, type QueuedRequest } from "./fair-queue.ts";
export { Fifo } from "./fifo.ts";
