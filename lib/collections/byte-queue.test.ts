import fc from "fast-check";
import { expect, it } from "vitest";
import { ByteQueue } from "./byte-queue.ts";

it("returns the bytes in order, however they are split and read", () => {
	const steps = fc.array(fc.oneof(fc.nat(3), fc.nat(1_100), fc.nat(5_000), fc.constant("shift" as const)), {
		size: "medium",
	});

	fc.assert(
		fc.property(steps, (all) => {
			const queue = new ByteQueue();
			const written: Uint8Array[] = [];
			const read: Uint8Array[] = [];
			for (const [at, step] of all.entries()) {
				if (step === "shift") read.push(queue.shift() ?? new Uint8Array());
				else {
					written.push(Buffer.alloc(step, at));
					queue.push(Buffer.alloc(step, at));
				}
			}

			expect(queue.sizeBytes).toBe(Buffer.concat(written).length - Buffer.concat(read).length);
			expect(Buffer.concat([...read, queue.takeAll()]).equals(Buffer.concat(written))).toBe(true);
			expect([queue.sizeBytes, queue.shift()]).toEqual([0, undefined]);
		}),
	);
});

it("keeps few objects for many small chunks", () => {
	const queue = new ByteQueue();
	for (let count = 0; count < 100_000; count++) queue.push(Uint8Array.of(count));
	expect(queue.takePieces().length).toBeLessThan(30);
});

it("copies neither a single chunk nor large ones", () => {
	const queue = new ByteQueue();
	const [small, large] = [Buffer.alloc(1), Buffer.alloc(65_536)];

	queue.push(small);
	expect(queue.takeAll()).toBe(small);

	queue.push(small);
	queue.push(large);
	expect(queue.takePieces()[1]).toBe(large);
});
