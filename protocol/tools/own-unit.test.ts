import { expect, it, vi } from "vitest";
import { isExpectedBack } from "./own-unit.ts";

function system(jobs: string | undefined, env: Record<string, string> = { INVOCATION_ID: "1" }) {
	return { env, readCgroup: () => "0::/system.slice/web.service\n", systemctl: vi.fn(async () => jobs) };
}

it.each([
	["a restart", "71 web.service restart running\n", true],
	["a package's upgrade", "71 web.service try-restart running\n", true],
	["a stop whose kind systemd does not tell", undefined, true],
	["a stop", "71 web.service stop running\n", false],
	["a signal from a user", "", false],
])("tells whether the tool is expected back after %s", async (_, jobs, isExpected) => {
	expect(await isExpectedBack(false, system(jobs))).toBe(isExpected);
});

it("asks the systemd that has started the unit", async () => {
	const user = system("", { INVOCATION_ID: "1", MANAGERPID: "900" });
	await isExpectedBack(false, user);
	expect(user.systemctl).toHaveBeenCalledWith([
		"--user",
		"--no-legend",
		"--no-pager",
		"list-jobs",
		"--",
		"web.service",
	]);
});

it("asks nothing in a login shell or a container", async () => {
	const shell = system(undefined, {});
	expect(await isExpectedBack(false, shell)).toBe(false);
	expect(shell.systemctl).not.toHaveBeenCalled();
});

it.each([
	["an enabled unit whose proxy keeps running", true, process.pid, "enabled", true],
	["a unit that has been disabled", true, process.pid, "disabled", false],
	["a unit whose program stops with it", false, process.pid, "enabled", false],
	["a job of cron", true, 1, "enabled", false],
])("after the stop of %s", async (_, leavesProgram, mainPid, state, isExpected) => {
	const systemctl = async (words: readonly string[]) => (words.includes("show") ? `UnitFileState=${state}\n` : "");
	const unit = { ...system("", { INVOCATION_ID: "1", SYSTEMD_EXEC_PID: String(mainPid) }), systemctl };
	expect(await isExpectedBack(leavesProgram, unit)).toBe(isExpected);
});
