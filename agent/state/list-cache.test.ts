import { isDeepStrictEqual } from "node:util";
import fc from "fast-check";
import { expect, it } from "vitest";
import { inSlices } from "../../lib/async/in-slices.ts";
import { withoutPause } from "../../lib/async/steps.ts";
import { hurriedClock } from "../../lib/env/testing/hurried-clock.ts";
import { StateStore } from "./index.ts";
import { checkContent, registration } from "./testing/records.ts";

const count = 2_100;
const clock = hurriedClock((slice) => void setImmediate(slice));
const number = fc.nat(count + 20);
const change = fc.record({
	number,
	kind: fc.constantFrom("put", "delete", "delete-tree", "undone", "elsewhere"),
	isRead: fc.boolean(),
});

/** Returns a store that has long lists of keys and checks and runs its slices immediately. */
function createFilledStore() {
	const store = new StateStore({ wakeSlices: (slice) => void setImmediate(slice), hashSecret: String });
	let index = 0;
	const put = (key: string) =>
		store.kvWrite(++index, { operation: "set", key, value: new Uint8Array([1]), flags: BigInt(index) });
	for (let at = 0; at < count; at += 2) put(`a/é${at}`);
	for (let at = 0; at < count; at += 2) put(`a/${at}`);

	const checks = (ids: readonly number[], status: "passing" | "critical" = "passing") =>
		store.register(++index, registration("n1", { checks: ids.map((id) => checkContent(`C${id}`, { status })) }));
	checks(Array.from({ length: count }, (_, at) => at));

	const act = ({ number: at, kind }: { readonly number: number; readonly kind: string }) => {
		if (kind === "put") {
			put(`a/${at}`);
			checks([at], at % 2 === 0 ? "critical" : "passing");
		} else if (kind === "elsewhere") put(`b/${at}`);
		else if (kind === "undone") {
			const write = { kind: "kv", key: `a/${at}`, value: new Uint8Array(), flags: 0n, index: 0, session: "" } as const;
			const { errors } = store.txn(++index, [
				{ ...write, verb: "set" },
				{ ...write, key: "none", verb: "check-index", index: 1 },
			]);
			expect(errors.length).toBe(1);
		} else if (kind === "delete") {
			store.kvWrite(++index, { operation: "delete", key: `a/${at}` });
			store.deregister(++index, { node: "n1", checkId: `C${at}` });
		} else if (kind === "delete-tree") store.kvWrite(++index, { operation: "delete-tree", prefix: `a/${at}` });
	};

	return { store, act };
}

it("after any changes, long lists are the same as freshly read ones", async () => {
	await fc.assert(
		fc.asyncProperty(fc.array(change, { minLength: 1, maxLength: 25 }), async (changes) => {
			const { store, act } = createFilledStore();
			const reads = async () => [
				await inSlices(store.kvList("a/"), clock),
				await inSlices(store.checksInState("any"), clock),
				await inSlices(store.checksInState("passing"), clock),
			];

			await reads();
			for (const each of changes) {
				act(each);
				if (each.isRead) await reads();
			}

			// These queries have the same results, and have never been run before.
			const { value: checks } = store.nodeChecks("n1");
			const { index } = withoutPause(store.checksInState("any"));
			const expected = [
				withoutPause(store.kvList("a")),
				{ index, value: checks },
				{ index, value: checks.filter(({ status }) => status === "passing") },
			];

			// Vitest's own comparison takes seconds for this many records.
			expect(isDeepStrictEqual(await reads(), expected)).toBe(true);
		}),
		{ numRuns: 8 },
	);
});
