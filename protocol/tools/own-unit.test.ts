import { expect, it, vi } from "vitest";
import { mayUnitRestart } from "./own-unit.ts";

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
	expect(await mayUnitRestart(system(jobs))).toBe(isExpected);
});

it("asks the systemd that has started the unit", async () => {
	const user = system("", { INVOCATION_ID: "1", MANAGERPID: "900" });
	await mayUnitRestart(user);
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
	expect(await mayUnitRestart(shell)).toBe(false);
	expect(shell.systemctl).not.toHaveBeenCalled();
});
