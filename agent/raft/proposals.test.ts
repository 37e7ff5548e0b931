import { expect, it } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import { Proposals } from "./proposals.ts";

/** Returns the proposals, and the results that their callers have received so far. */
function recorded() {
	const proposals = new Proposals<string>();
	const outcomes: string[] = [];
	const add = (index: number, term: number) =>
		proposals.add({
			index,
			term,
			sizeBytes: 10,
			resolve: ({ result }) => outcomes.push(`${index}: ${result}`),
			reject: ({ code }) => outcomes.push(`${index}: ${code}`),
		});
	return { proposals, outcomes, add };
}

it("settles each proposal with the outcome of its own entry", () => {
	const { proposals, outcomes, add } = recorded();
	for (const index of [2, 3, 5]) add(index, 1);
	for (const index of [1, 2, 4]) proposals.applied(index, 1, { index, result: `result ${index}` });
	expect(outcomes).toEqual(["2: result 2", "3: LEADERSHIP_LOST"]);
	expect(proposals.count).toBe(1);
	proposals.applied(5, 2, { index: 5, result: "another term's" });
	expect(outcomes.at(-1)).toBe("5: LEADERSHIP_LOST");
	add(6, 2);
	proposals.applied(6, 2, new DiscoError("SNAPSHOT_INVALID", "the same on all servers"));
	expect(outcomes.at(-1)).toBe("6: SNAPSHOT_INVALID");
	expect(proposals.count).toBe(0);
});

it("rejects proposals whose indexes another leader has used", () => {
	const { proposals, outcomes, add } = recorded();
	for (const index of [7, 8, 9]) add(index, 1);
	add(8, 3);
	expect(outcomes).toEqual(["9: LEADERSHIP_LOST", "8: LEADERSHIP_LOST"]);
	proposals.rejectAll(new DiscoError("LOG_CLOSED", "closed"));
	expect(outcomes.slice(2)).toEqual(["7: LOG_CLOSED", "8: LOG_CLOSED"]);
});

it("counts the open proposals, however many were settled", () => {
	const { proposals, outcomes, add } = recorded();
	for (let index = 1; index <= 5_000; index++) {
		add(index, 1);
		if (index > 100) proposals.applied(index - 100, 1, { index, result: "" });
	}
	expect(proposals.count).toBe(100);
	expect(outcomes).toEqual(Array.from({ length: 4_900 }, (_, at) => `${at + 1}: `));
});
