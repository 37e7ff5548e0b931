import { expect, it } from "vitest";
import { archiveCommand } from "./backup.ts";
import { loadAgentConfig } from "./index.ts";

const host = { hostName: "machine", env: {}, addresses: ["10.1.2.3"] };
const load = (hcl: string, ...flags: readonly string[]) => loadAgentConfig([...flags, "-hcl", hcl], host)?.backup;
const server = ["-server", "-data-dir=/data"];

it("turns backups on with any setting, and only on servers", () => {
	expect(load("backup { retain = 3 }", ...server)).toEqual({
		dir: "/data/backups",
		intervalMs: 3_600_000,
		retain: 3,
		command: "",
	});
	expect(load("", ...server)).toBeUndefined();
	expect(load("backup { enabled = false retain = 3 }", ...server)).toBeUndefined();
	expect(load("backup { enabled = true }", "-data-dir=/data")).toBeUndefined();
});

it.each([
	['backup { interval = "1s" }', "backup.interval must be at least 5s"],
	["backup { retain = 0 }", "backup.retain: 0 is out of range; set the number of files to keep, from 1 to 10000"],
	["backup { enabled = true }", "backup.path is missing"],
])("refuses %s", (hcl, text) => {
	expect(() => load(hcl, "-dev")).toThrow(text);
});

it("refuses a DISCO_BACKUP_COMMAND that would never run, except on a client", () => {
	const agent = { isServer: true, isSecure: true, backup: load("backup { enabled = true }", ...server) };
	const read = (change: Partial<typeof agent>) =>
		archiveCommand({ DISCO_BACKUP_COMMAND: "a" }, { ...agent, ...change });

	expect([read({}), read({ isServer: false, backup: undefined })]).toEqual(["a", ""]);
	expect(read({ isSecure: false, backup: undefined })).toBe("a");
	expect(() => read({ backup: undefined })).toThrow("needs backups");
	expect(() => read({ backup: load('backup { command = "b" }', ...server) })).toThrow("only one of");
});
