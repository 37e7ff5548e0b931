import { describe, expect, it } from "vitest";
import type { Clock } from "../../../lib/env/index.ts";
import { FairQueue, type QueuedRequest } from "./index.ts";

/** An event loop whose time passes only while requests run. */
class Loop implements Clock {
	atMs = 0;
	#due: (() => void)[] = [];

	nowMs = () => this.atMs;
	monotonicMs = () => this.atMs;
	after(_delayMs: number, callback: () => void) {
		this.#due.push(callback);
		return { cancel: () => {} };
	}

	/** Returns the duration of the turn. */
	turn(): number {
		const startMs = this.atMs;
		const due = this.#due;
		this.#due = [];
		for (const callback of due) callback();
		return this.atMs - startMs;
	}
}

const loop = new Loop();
const newQueue = () => new FairQueue(loop);

/** Makes the current turn long, so that the next requests have to wait. */
function fillTurn(queue: FairQueue): void {
	loop.atMs += 10;
	expect(queue.canRunNow()).toBe(true);
	loop.atMs += 5;
	expect(queue.canRunNow()).toBe(false);
}

/** A connection that counts the results of its requests. */
class Connection implements QueuedRequest {
	readonly client: string;
	readonly costMs: number;
	sizeBytes = 100;
	isVital = false;
	lastRunAtMs = Number.NEGATIVE_INFINITY;
	ran = 0;
	refused = 0;
	onEnd = () => {};

	constructor(client: string, costMs = 1) {
		this.client = client;
		this.costMs = costMs;
	}

	run(): void {
		loop.atMs += this.costMs;
		this.ran++;
		this.onEnd();
	}

	reject(): void {
		this.refused++;
	}
}

const connections = (count: number, client: string, costMs?: number) =>
	Array.from({ length: count }, () => new Connection(client, costMs));

/** Runs the loop for some time. Each connection that is not waiting sends a request before each turn. */
function keepSending(queue: FairQueue, all: readonly Connection[], durationMs: number): void {
	const idle = new Set(all);
	for (const each of all) each.onEnd = () => idle.add(each);
	const endMs = loop.atMs + durationMs;
	while (loop.atMs < endMs) {
		for (const each of [...idle]) {
			const before = each.refused;
			queue.enqueue(each);
			if (each.refused === before) idle.delete(each);
		}
		loop.turn();
	}
	for (const each of all) each.onEnd = () => {};
	while (queue.length > 0) loop.turn();
}

describe("FairQueue", () => {
	it("lets requests run immediately until they have used the event loop for some milliseconds", () => {
		const queue = newQueue();
		fillTurn(queue);
		loop.turn();
		expect(queue.canRunNow()).toBe(true);
	});

	it("interrupts waiting requests, so that other tasks have their turn", () => {
		const queue = newQueue();
		fillTurn(queue);
		const all = connections(100, "a");
		for (const each of all) queue.enqueue(each);
		const turns: number[] = [];
		while (queue.length > 0) turns.push(loop.turn());
		expect(Math.max(...turns)).toBeLessThanOrEqual(5);
		expect(all.every(({ ran }) => ran === 1)).toBe(true);
	});

	it("gives each client the same time, however many requests it has and however long they take", () => {
		const queue = newQueue();
		const [greedy, slow, modest] = [
			connections(1_000, "greedy"),
			connections(20, "slow", 20),
			connections(1, "modest"),
		];

		for (const each of [...greedy, ...slow, ...modest]) queue.enqueue(each);
		const startMs = loop.atMs;
		while (modest[0]?.ran === 0) loop.turn();
		expect(loop.atMs - startMs).toBeLessThan(30);

		const used = () => [greedy, slow].map((all) => all.reduce((sum, { ran, costMs }) => sum + ran * costMs, 0));
		while (loop.atMs - startMs < 500) loop.turn();
		const [ofGreedy = 0, ofSlow = 0] = used();
		expect(Math.abs(ofGreedy - ofSlow)).toBeLessThan(60);

		while (queue.length > 0) loop.turn();
	});

	it("prefers connections that ask rarely among those of an address", () => {
		const queue = newQueue();
		const busy = connections(300, "a");
		keepSending(queue, busy, 1_000);
		const rare = new Connection("a");
		for (const each of busy) queue.enqueue(each);
		queue.enqueue(rare);
		loop.turn();
		expect(rare.ran).toBe(1);
		while (queue.length > 0) loop.turn();
	});

	it("refuses nothing of a burst that takes two seconds", () => {
		const queue = newQueue();
		const all = connections(2_000, "a");
		for (const each of all) queue.enqueue(each);
		while (queue.length > 0) loop.turn();
		expect(all.every(({ ran }) => ran === 1)).toBe(true);
	});

	it("refuses nothing of a burst that follows an earlier one, while others are waiting", () => {
		const queue = newQueue();
		const other = connections(50, "other");
		for (const each of other) each.onEnd = () => queue.enqueue(each);
		fillTurn(queue);
		for (const each of other) queue.enqueue(each);

		for (let burst = 0; burst < 3; burst++) {
			const all = connections(1_000, "a");
			for (const each of all) queue.enqueue(each);
			while (all.some(({ ran }) => ran === 0)) loop.turn();
			expect(all.every(({ refused }) => refused === 0)).toBe(true);
			const endMs = loop.atMs + 3_000;
			while (loop.atMs < endMs) loop.turn();
		}

		for (const each of other) each.onEnd = () => {};
		while (queue.length > 0) loop.turn();
	});

	it("never rejects a few clients that wait for their responses, however slow those are", () => {
		const queue = newQueue();
		const all = connections(50, "a", 200);
		keepSending(queue, all, 100_000);
		expect(all.every(({ refused }) => refused === 0)).toBe(true);
	});

	it("does not count the time in which other programs keep the machine busy", () => {
		const queue = new FairQueue(loop, { cpuTimeMs: () => loop.atMs / 10 });
		const all = connections(1_000, "a", 2);
		keepSending(queue, all, 20_000);
		expect(all.every(({ refused }) => refused === 0)).toBe(true);
	});

	it("refuses a part of the requests of a client that always has too many, but never those of others, or vital ones", () => {
		const queue = newQueue();
		const greedy = connections(3_000, "greedy");
		const vital = connections(10, "greedy");
		for (const each of vital) each.isVital = true;

		const modest = connections(3, "modest");
		keepSending(queue, [...greedy, ...vital, ...modest], 10_000);
		const refused = (all: readonly Connection[]) => all.reduce((sum, each) => sum + each.refused, 0);
		expect(refused(greedy)).toBeGreaterThan(0);
		expect(refused([...vital, ...modest])).toBe(0);
		expect(Math.min(...modest.map(({ ran }) => ran))).toBeGreaterThan(500);

		// Everything returns to normal as soon as the load ends.
		const later = new Connection("greedy");
		queue.enqueue(later);
		loop.turn();
		expect(later).toMatchObject({ ran: 1, refused: 0 });
	});

	it("refuses everything when the waiting requests need too much memory", () => {
		const queue = newQueue();
		const all = connections(70, "a");
		for (const each of all) {
			each.sizeBytes = 1024 * 1024;
			each.isVital = true;
			queue.enqueue(each);
		}
		expect(all.map(({ refused }) => refused)).toEqual([...Array<number>(64).fill(0), ...Array<number>(6).fill(1)]);
		while (queue.length > 0) loop.turn();
	});
});

it("leaves up to 15 turns in a row to new connections, and then runs requests again", () => {
	const queue = newQueue();
	loop.turn();
	fillTurn(queue);
	for (const each of connections(20, "a")) queue.enqueue(each);

	const durations = Array.from({ length: 32 }, () => {
		queue.makeRoomForConnections();
		return loop.turn();
	});
	expect(durations).toEqual([1, 2].flatMap(() => [...Array(15).fill(0), 4]));
	expect(loop.turn()).toBe(4);
});
