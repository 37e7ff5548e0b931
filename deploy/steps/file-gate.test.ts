import { expect, it } from "vitest";
import type { FileReading, FileView } from "../plan/files.ts";
import { type Change, findLags } from "./file-gate.ts";

const reading = (id: string, more: Partial<FileReading> = {}): FileReading => ({
	...{ id, name: "nginx.conf", state: "rendered", isToolReady: true, isUser: true },
	...{ changedAt: "then", writtenIndex: 1, loadedIndex: 1, ...more },
});
const view = (...readings: FileReading[]): FileView => ({
	readings,
	instances: readings.map(({ id }) => ({ id, index: 1, hasPeers: false })),
});
const change = (before: FileView, indexes: Record<string, number>, more: Partial<Change> = {}): Change => ({
	...{ text: "", instances: [], before, isAddition: false, files: ["nginx.conf"], filesInUse: ["nginx.conf"] },
	...{ findIndex: (id: string) => indexes[id] ?? 0, ...more },
});
const lags = (...args: [Change, FileView]) => findLags(...args, () => true).map(({ name }) => name);

it("each service of a container with two ports has its own index", () => {
	const withdrawal = change(view(reading("web"), reading("admin")), { web: 7, admin: 8 });
	const web = reading("web", { loadedIndex: 7 });

	expect(lags(withdrawal, view(web, reading("admin", { loadedIndex: 8 })))).toEqual([]);
	expect(lags(withdrawal, view(web, reading("admin", { loadedIndex: 7 })))).toEqual(["nginx.conf"]);
});

it("a file may leave the new version out only if it left the previous one out too", () => {
	const inMaintenance = view(reading("web", { leftOut: "the file takes only passing instances" }));
	const addition = change(inMaintenance, { web: 7 }, { isAddition: true });

	expect(lags(addition, inMaintenance)).toEqual(["nginx.conf"]);
	expect(lags({ ...addition, filesInUse: [] }, inMaintenance)).toEqual([]);
});

it("a withdrawal waits for a tool that has started meanwhile, but not for a file that had left the instance out", () => {
	const other = reading("web", { name: "other.conf" });
	const withdrawal = (before: FileView) => change(before, { web: 7 }, { files: [] });

	expect(lags(withdrawal(view()), view(other))).toEqual(["other.conf"]);
	expect(lags(withdrawal(view({ ...other, isUser: false })), view(other))).toEqual([]);
});
