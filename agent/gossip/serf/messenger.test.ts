import { expect, test, vi } from "vitest";
import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import { Messenger } from "./messenger.ts";

function createMessenger() {
	const [emit, sendTo] = [vi.fn(), vi.fn()];
	const settings = { eventBuffer: 8, userEventSizeBytesMax: 512, querySizeBytesMax: 512 };
	const self = () => ({ host: "10.0.0.1", port: 8301 });
	const deps = {
		name: "a",
		settings,
		clock: new FakeClock(),
		random: fakeRandom(1),
		self,
		emit,
		sendTo,
		eventQueue: [],
		queryQueue: [],
	};
	return { messenger: new Messenger(deps as never), emit, sendTo };
}

test("events and queries have a limited size", async () => {
	const { messenger } = createMessenger();
	expect(() => messenger.fire("a", new Uint8Array(512), false)).toThrow("limit of 512 bytes");
	await expect(messenger.sendQuery("a", new Uint8Array(512), { timeoutMs: 1 })).rejects.toThrow("limit of 512 bytes");
});

test("an event that arrives twice is delivered once", () => {
	const { messenger, emit } = createMessenger();
	const event = { LTime: 1, Name: "deploy", Payload: null, CC: false };
	expect([messenger.receiveEvent(event), messenger.receiveEvent(event), emit.mock.calls.length]).toEqual([
		true,
		false,
		1,
	]);
});

test("nothing is relayed to an invalid address", () => {
	const { messenger, sendTo } = createMessenger();
	messenger.relay(Uint8Array.of(1, 2), 1, { IP: Uint8Array.of(10, 0, 0, 2), Port: 0 });
	expect(sendTo).not.toHaveBeenCalled();
});
