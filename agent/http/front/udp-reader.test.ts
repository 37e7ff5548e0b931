import { expect, it } from "vitest";
import { Backlog } from "./backlog.ts";
import { UdpReader } from "./udp-reader.ts";

function readerWithSocket() {
	const seen = { isReading: true, busy: 0, idleMs: 0 };
	let afterTurn: (() => void)[] = [];
	let onPacket = () => {};
	const reader = new UdpReader({
		onBusy: () => seen.busy++,
		idleMs: () => seen.idleMs,
		afterTurn: (act) => afterTurn.push(act),
	});
	reader.add({
		setReading(isReading) {
			seen.isReading = isReading;
		},
		onPacket(listener) {
			onPacket = listener;
		},
	});
	/** Runs a turn of the event loop in which this many packets wait. */
	const turn = (packets: number) => {
		for (let count = 0; count < packets && seen.isReading; count++) onPacket();
		const due = afterTurn;
		afterTurn = [];
		for (const act of due) act();
	};
	return { reader, seen, turn };
}

it("a helper reads until a whole turn brings no packet", () => {
	const { reader, seen, turn } = readerWithSocket();
	expect(seen.isReading).toBe(false);
	reader.help();
	const reading = [0, 32, 1, 0].map((packets) => {
		turn(packets);
		return seen.isReading;
	});
	expect(reading).toEqual([true, true, true, false]);
});

it("a reader asks for help only if it has not waited between many packets", () => {
	const { reader, seen, turn } = readerWithSocket();
	reader.setFirst(true);
	for (let count = 0; count < 100; count++) {
		seen.idleMs++;
		turn(32);
	}
	expect(seen).toMatchObject({ busy: 0, isReading: true });
	turn(1024);
	expect(seen.busy).toBeGreaterThan(0);
});

it("a reader stops while the main thread is behind with its messages, and then continues", () => {
	const { reader, seen } = readerWithSocket();
	reader.setFirst(true);
	let questions = 0;
	const backlog = new Backlog({ ask: () => questions++, setFull: (isFull) => reader.setHeld(isFull) });
	let sent = 0;
	for (; seen.isReading && sent < 10_000; sent++) backlog.sent();
	expect({ sent, questions }).toEqual({ sent: 256, questions: 4 });
	reader.help();
	expect(seen.isReading).toBe(false);
	backlog.caughtUp();
	expect(seen.isReading).toBe(true);
});
