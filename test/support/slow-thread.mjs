// A front thread that has no time left after the message "slow", but still answers.
import { parentPort } from "node:worker_threads";
import "../../dist/disco.front-thread.mjs";

const cell = new Int32Array(new SharedArrayBuffer(4));
function block() {
	Atomics.wait(cell, 0, 0, 5);
	setImmediate(block);
}
parentPort.on("message", (message) => {
	if (message === "slow") block();
});
