import { expect, it } from "vitest";
import { Journal } from "../journal.ts";
import { RevisionAges } from "./revision-ages.ts";

const revisionOf = (index: number, sizeBytes: number) =>
	Object.freeze({ key: "k", index, value: new Uint8Array(sizeBytes), flags: 0n, timeMs: 0, author: "" });

it("frees forgotten revisions when they are large or many, but not before the end of a transaction", () => {
	const journal = new Journal();
	const ages = new RevisionAges(journal);
	const replace = (from: number, to: number, sizeBytes: number) => {
		for (let index = from; index < to; index++) {
			const revision = revisionOf(index, sizeBytes);
			ages.add(revision);
			ages.forget(revision);
			ages.compact();
		}
	};
	const kept = revisionOf(1, 1);
	ages.add(kept);
	replace(2, 100, 512 * 1024);
	expect(ages.size).toBeLessThan(20);
	replace(100, 5_000, 1);
	expect(ages.size).toBeLessThan(1_100);

	journal.begin();
	ages.forget(kept);
	replace(5_000, 5_040, 512 * 1024);
	expect(ages.takeOldest()).toBeUndefined();
	journal.rollback();
	ages.compact();
	expect(ages.size).toBe(1);
	expect(ages.at(1)).toEqual([kept]);
	expect(ages.takeOldest()).toBe(kept);
});
