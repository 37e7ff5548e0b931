import { expect, it } from "vitest";
import { noCounts } from "../../protocol/traffic/index.ts";
import { History } from "./history.ts";

const counts = { ...noCounts, Requests: 30, Responses: 30, ServerErrors: 3, ResponseMs: 600, Open: 2 };

function record(history: History, fromMs: number, untilMs: number, instance = "web-1@m1") {
	for (let endMs = fromMs + 3_000; endMs <= untilMs; endMs += 3_000) {
		history.advance(endMs);
		history.add("shop", { startMs: endMs - 3_000, endMs }, counts, new Map([[instance, counts]]));
	}
}

it("shows steady traffic as steady, for one hour", () => {
	const history = new History();
	record(history, 0, 3_900_000);

	const { Total, Instances = [], StartMs } = history.read("shop", "history") ?? {};
	expect(StartMs).toBe(310_000);
	expect(Object.values(Total ?? {}).map((column) => [...new Set(column as number[])])).toEqual([
		[100],
		[0],
		[10],
		[20],
		[2],
	]);
	expect(Instances).toEqual([{ Name: "web-1@m1", Series: Total }]);
	expect(new Set(history.read("shop", "summary")?.Total.Requests)).toEqual(new Set([600]));

	history.advance(7_600_000);
	expect(history.read("shop", "history")).toBeUndefined();
});

it("keeps the newest instances of a route that is often deployed", () => {
	const history = new History();
	for (let at = 0; at < 30; at++) record(history, at * 3_000, (at + 1) * 3_000, `web-${at}`);

	const names = history.read("shop", "history")?.Instances.map(({ Name }) => Name);
	expect(names).toEqual(Array.from({ length: 12 }, (_, at) => `web-${18 + at}`));
});

it("has room for 5,000 routes, and not for any number", () => {
	const history = new History();
	const instances = new Map(["a", "b", "c"].map((name) => [name, counts]));
	for (let at = 0; at < 10_000; at++) history.add(String(at), { startMs: 0, endMs: 3_000 }, counts, instances);

	expect(["0", "4999", "9999"].map((key) => history.read(key, "history")?.StepMs)).toEqual([10_000, 60_000, undefined]);
});
