import { expect, it } from "vitest";
import { incarnationTags } from "../../protocol/api/incarnation.ts";
import { type AgentMember, type BackupState, backupTag, backupTagOf } from "../../protocol/api/index.ts";
import { backupRules, buildBackupOverview } from "./backup-rules.ts";

const hourMs = 3_600_000;
const nowMs = 1_000 * hourMs;

const member = (Name: string, Tags: Record<string, string>, Status = 1) =>
	({ Name, Addr: Name, Status, Tags: { role: "consul", port: "8300", ...Tags } }) as unknown as AgentMember;
const saved = (hoursAgo: number | undefined, failed: BackupState["failed"] = "") => ({
	[backupTag]: backupTagOf({
		intervalMs: hourMs,
		newestMs: hoursAgo === undefined ? 0 : nowMs - hoursAgo * hourMs,
		failed,
		hasCommand: false,
	}),
});
const pool = (...members: AgentMember[]) => ({ node: "s1", leader: "s1:8300", members });
const found = (...members: AgentMember[]) => backupRules.flatMap((rule) => rule(pool(...members), nowMs));

it.each([
	["backups are off", [member("s1", {})], []],
	["the first one is about to be saved", [member("s1", saved(undefined))], []],
	["a former leader has a recent one", [member("s1", saved(9)), member("s2", saved(1))], []],
	["the recent one is on a failed server", [member("s1", saved(9)), member("s2", saved(1), 4)], ["backup-old"]],
	["the leader makes none", [member("s1", {}), member("s2", saved(undefined))], ["backup-old"]],
	["the command fails", [member("s1", saved(0, "command"))], ["backup-failed"]],
	["saving has failed for long", [member("s1", saved(3, "save"))], ["backup-failed", "backup-old"]],
	["the lost servers of a restored cluster are off", [member("s1", incarnationTags(5)), member("s2", {}, 4)], []],
])("judges a cluster in which %s", (_, members, codes) => {
	expect(found(...members).map(({ Code }) => Code)).toEqual(codes);
});

it("shows the age and the place of the newest backup", () => {
	expect(buildBackupOverview(pool(member("s1", saved(9)), member("s2", saved(0.5))), nowMs)).toMatchObject({
		Backup: { Node: "s2", AgeSeconds: 1_800 },
	});
});

it.each([
	["has no command", ",0", false],
	["has a command", ",1", true],
	["reports an additional field", ",0,new", false],
	["reports an unknown value", ",01", false],
])("reports, without a warning, that the server with the newest backup %s", (_, ending, hasCommand) => {
	const members = [
		member("s1", { [backupTag]: `${saved(1)[backupTag]?.slice(0, -2)},1` }),
		member("s2", { [backupTag]: `${saved(0.5)[backupTag]?.slice(0, -2)}${ending}` }),
	];

	const { Backup: newest } = buildBackupOverview(pool(...members), nowMs);
	expect([newest?.Node, newest?.HasCommand]).toEqual(["s2", hasCommand]);
	expect(found(...members)).toEqual([]);
});

it("ends the tag with the command's field", () => {
	const state = { intervalMs: hourMs, newestMs: 5_000, failed: "command" } as const;
	expect(backupTagOf({ ...state, hasCommand: true })).toBe("3600,5,command,1");
	expect(backupTagOf({ ...state, failed: "", hasCommand: false })).toBe("3600,5,,0");
});

it("names the servers of two incarnations, and the one in use", () => {
	const [problem] = found(member("s1", {}), member("copy", incarnationTags(hourMs)), member("c", { role: "node" }));
	expect(problem).toMatchObject({ Code: "two-incarnations", Severity: "failure" });
	expect(problem?.Text).toContain(
		"the original cluster (servers: s1; client agents: 1) and the cluster restored at 1970-01-01T01:00:00Z (servers: copy; client agents: 0). This agent uses only the original cluster",
	);
});
