import { describe, expect, it } from "vitest";
import { settle } from "../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { entrySizeBytesMax, type ForeignSnapshot, type ReplicatedLog, type StateMachine } from "../index.ts";

export const bytes = (value: string) => new TextEncoder().encode(value);
const decodeText = (content: Uint8Array) => new TextDecoder().decode(content);

/** A state machine that records the applied commands by index. */
class Recorder implements StateMachine<string> {
	applied = new Map<number, string>();

	apply(index: number, command: Uint8Array): string {
		if (decodeText(command) === "poison") throw new Error("poison");
		this.applied.set(index, decodeText(command));
		return `did ${decodeText(command)}`;
	}

	*snapshot(): Generator<Uint8Array> {
		const copy = JSON.stringify([...this.applied]);
		for (let at = 0; at < copy.length; at += 50) yield bytes(copy.slice(at, at + 50));
	}

	async restore(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
		let json = "";
		for await (const piece of pieces) json += decodeText(piece);
		this.applied = new Map(JSON.parse(json));
	}
}

// A `Recorder` that copies its state when `snapshot` is called, as `StateMachine` requires. The base class's generator
// would copy it only when the first piece is read.
class Machine extends Recorder {
	override snapshot(): Generator<Uint8Array> {
		const frozen = new Recorder();
		frozen.applied = new Map(this.applied);
		return Recorder.prototype.snapshot.call(frozen) as Generator<Uint8Array>;
	}
}

/** A state machine that lists the applied commands. Its snapshot is the list as JSON. */
export class List implements StateMachine<number> {
	items: string[] = [];

	apply(_index: number, command: Uint8Array): number {
		return this.items.push(decodeText(command));
	}

	snapshot(): Uint8Array[] {
		return [bytes(JSON.stringify(this.items))];
	}

	async restore(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
		let json = "";
		for await (const piece of pieces) json += decodeText(piece);
		try {
			this.items = JSON.parse(json);
		} catch (error) {
			throw new DiscoError("SNAPSHOT_INVALID", "the list is not JSON", { cause: error });
		}
	}
}

export const foreignSnapshot = (content: string, newestIndex: number): ForeignSnapshot => ({
	pieces: [...content].map(bytes),
	newestIndex,
	yieldToEventLoop: settle,
});

/** An implementation of the log that must pass the same tests as the others. */
export interface TestedEngine {
	readonly name: string;
	/** Creates an empty log that has not been started. */
	readonly make: <Result>(machine: StateMachine<Result>) => ReplicatedLog<Result>;
	/** Resolves when a started log accepts proposals. */
	readonly ready?: (log: ReplicatedLog<unknown>) => Promise<void>;
	/** Whether a restore uses up log indexes even if the state machine rejects the snapshot. */
	readonly rejectedRestoreAdvancesIndex: boolean;
}

/** Defines the tests that every implementation of `ReplicatedLog` must pass. */
export function testEngine({ name, make, ready, rejectedRestoreAdvancesIndex }: TestedEngine): void {
	async function startLog<Result>(machine: StateMachine<Result>): Promise<ReplicatedLog<Result>> {
		const log = make(machine);
		await log.start();
		await ready?.(log);
		return log;
	}

	describe(name, () => {
		it("applies commands in order and returns their index and result", async () => {
			const log = await startLog(new Machine());
			const replies = await Promise.all(["a", "b", "c"].map((command) => log.propose(bytes(command))));
			expect(replies.map(({ result }) => result)).toEqual(["did a", "did b", "did c"]);
			expect(replies.map(({ index }) => index)).toEqual([2, 3, 4]);

			expect(await log.barrier()).toBe(4);
			expect(log.state()).toMatchObject({
				role: "leader",
				knownLeader: true,
				lastIndex: 4,
				appliedIndex: 4,
				pendingCount: 0,
			});
			await log.verifyLeader();

			await log.close();
			await log.close();
			await expect(log.propose(bytes("late"))).rejects.toMatchObject({ code: "LOG_CLOSED", retryable: true });
		});

		it("rejects commands before it starts, oversized commands, and every command after one fails to apply", async () => {
			const log = make(new Machine());
			await expect(log.propose(bytes("early"))).rejects.toMatchObject({ code: "LOG_CLOSED" });

			await log.start();
			await ready?.(log);
			await expect(log.propose(new Uint8Array(entrySizeBytesMax + 1))).rejects.toMatchObject({
				code: "ENTRY_TOO_LARGE",
			});

			await log.propose(bytes("fine"));
			await expect(log.propose(bytes("poison"))).rejects.toMatchObject({ code: "LOG_FAILED" });
			await expect(log.propose(bytes("fine"))).rejects.toMatchObject({ code: "LOG_FAILED" });
			expect(log.state().role).toBe("failed");
			await log.close();
		});

		it.each([
			{ newestIndex: 2, expected: 5 },
			{ newestIndex: 900, expected: 901 },
		])(
			"replaces the state with a foreign snapshot of index $newestIndex and continues at $expected",
			async (testCase) => {
				const machine = new List();
				const log = await startLog(machine);
				for (const command of ["a", "b", "c"]) await log.propose(bytes(command));

				expect(await log.restore(foreignSnapshot('["x"]', testCase.newestIndex))).toBe(testCase.expected);
				expect(machine.items).toEqual(["x"]);

				expect(await log.propose(bytes("d"))).toEqual({ index: testCase.expected + 1, result: 2 });
				await log.close();
			},
		);

		it("changes nothing if a foreign snapshot cannot be read, and continues", async () => {
			const machine = new List();
			const log = await startLog(machine);
			await log.propose(bytes("a"));

			await expect(log.restore(foreignSnapshot("[", 900))).rejects.toMatchObject({ code: "SNAPSHOT_INVALID" });
			expect(machine.items).toEqual(["a"]);
			expect((await log.propose(bytes("b"))).index).toBe(rejectedRestoreAdvancesIndex ? 902 : 3);
			await log.close();
		});
	});
}
