import { describe, expect, it } from "vitest";
import { Journal } from "../journal.ts";
import { historyBytesMax, historyRevisionsMax, KvHistory } from "./history.ts";

function newHistory(revisionsMax: number) {
	const journal = new Journal();
	const history = new KvHistory(journal);
	history.setRules([{ prefix: "", revisionsMax }]);
	const add = (key: string, index: number, sizeBytes = 1) =>
		history.add({ key, index, value: new Uint8Array(sizeBytes), flags: 0n, timeMs: 0, author: "" });
	return { journal, history, add };
}

describe("the history of keys", () => {
	it("forgets the oldest of all when there are too many keys", () => {
		const { history, add } = newHistory(1);
		for (let at = 0; at < historyRevisionsMax + 10; at++) add(`k${at}`, at + 1);
		expect(history.listRevisions("k9")).toEqual([]);
		expect(history.listRevisions("k10")).toHaveLength(1);
	});

	it("forgets the oldest of all when the values are too large together", () => {
		const { history, add } = newHistory(1000);
		const value = 1024 * 1024;
		for (let at = 0; at <= historyBytesMax / value; at++) add(at % 2 === 0 ? "a" : "b", at + 1, value);
		expect(history.listRevisions("a")[0]?.index).toBe(3);
		expect(history.listRevisions("b")[0]?.index).toBe(2);
	});

	it("has one revision per index, the last one, and takes back what a transaction adds", () => {
		const { history, add, journal } = newHistory(2);
		add("k", 1);
		add("k", 2);
		journal.begin();
		for (const sizeBytes of [5, 6, 7]) add("k", 3, sizeBytes);
		expect(history.listRevisions("k").map(({ index, value }) => [index, value?.length])).toEqual([
			[2, 1],
			[3, 7],
		]);
		journal.rollback();
		expect(history.listRevisions("k").map(({ index }) => index)).toEqual([1, 2]);
	});

	it("remembers the state before the first change, and forgets it as late as that change", () => {
		const { history, add, journal } = newHistory(10);
		const before = { key: "old", createIndex: 1, modifyIndex: 1, lockIndex: 0, flags: 3n, value: new Uint8Array(4) };
		for (let at = 0; at < 5; at++) add(`k${at}`, at + 2);
		const revision = { key: "old", index: 10, flags: 0n, timeMs: 1, author: "anna", note: "why" };
		history.add(revision, before);
		history.add({ ...revision, index: 11 }, { ...before, modifyIndex: 10 });
		expect(history.listRevisions("old").map(({ index, flags }) => [index, flags])).toEqual([
			[1, 3n],
			[10, 0n],
			[11, 0n],
		]);
		expect(history.at(10).map(({ key }) => key)).toEqual(["old"]);
		for (let at = 0; at < historyRevisionsMax - 4; at++) add(`n${at}`, at + 12);
		expect(history.listRevisions("k0")).toEqual([]);
		expect(history.listRevisions("old")).toHaveLength(3);

		// Rolling back a transaction restores the revisions that it evicted.
		journal.begin();
		for (let at = 0; at < 5; at++) add(`t${at}`, 200_000);
		expect(history.listRevisions("old").length).toBeLessThan(3);
		journal.rollback();
		expect(history.listRevisions("old")).toHaveLength(3);
		expect(history.at(200_000)).toEqual([]);
		for (let at = 0; at < 5; at++) add(`u${at}`, 200_000);
		expect(history.listRevisions("old").length).toBeLessThan(3);
	});

	it("forgets the same revisions on all servers, also on those that started from a snapshot", () => {
		const value = 1024 * 1024;
		const [one, other] = [newHistory(10), newHistory(10)];
		for (const key of ["c", "a", "d", "b"]) one.add(key, 1, value);
		for (const revision of one.history.snapshot().revisions) other.history.load(revision);
		const left = ({ history }: typeof one) =>
			["a", "b", "c", "d"].filter((key) => history.listRevisions(key).length > 0);
		for (let index = 2; index <= historyBytesMax / value - 1; index++) {
			for (const each of [one, other]) each.add(`k${index}`, index, value);
			expect(left(other)).toEqual(left(one));
		}
		expect(left(one)).toEqual(["c", "d"]);
	});
});
