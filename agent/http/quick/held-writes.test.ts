import { Writable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { holdWrites } from "./held-writes.ts";

function createResponder() {
	const sent: string[] = [];
	const write = (chunk: Buffer, _: string, done: () => void) => {
		sent.push(String(chunk));
		done();
	};
	const answer = (text: string, socket = new Writable({ write })) => {
		holdWrites(socket);
		socket.write(text);
		return socket;
	};
	return { sent, answer };
}

it("sends the responses of one turn at its end, in order, and at most 32 together", async () => {
	await nextTurn();
	const { sent, answer } = createResponder();
	const texts = Array.from({ length: 40 }, (_, at) => String(at));
	for (const text of texts) answer(text);
	expect(sent).toEqual(texts.slice(0, 32));
	await nextTurn();
	expect(sent).toEqual(texts);
});

it("responds immediately if there is only one client", async () => {
	const { sent, answer } = createResponder();
	const socket = answer("first");
	await nextTurn();
	answer("second", socket);
	expect(sent).toEqual(["first", "second"]);
});
