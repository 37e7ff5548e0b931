import { chmodSync, chownSync, cpSync, mkdirSync, symlinkSync } from "node:fs";
import { delimiter } from "node:path";
import { onTestFinished } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { findProcesses, listeningAmong } from "../support/balancer.ts";
import { eventually, succeed } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";
import { asOrdinaryUser } from "../template/example-site.ts";
import type { ShippedFile } from "./shipped-files.ts";

/**
 * Prepares a directory for a proxy on port 8080, until the end of the test. Returns a function that starts or reloads
 * it with a text, through the shipped script, as an ordinary user.
 */
export function prepareProxy(proxy: ShippedFile["proxy"], program: string, launcher = asOrdinaryUser) {
	const { path, write } = scratchDir();
	cpSync(`examples/${proxy}/reload`, path("reload"));
	mkdirSync(path("bin"));
	symlinkSync(program, path(`bin/${proxy}`));
	chmodSync(path(), 0o755);
	chownSync(path(), 65_534, 65_534);

	const processes = () => findProcesses(proxy, path());
	onTestFinished(() => {
		// A master that is killed after its worker can have started another one.
		for (let round = 0; round < 2; round++) for (const pid of processes()) signalProcess(pid, "SIGKILL");
	});

	return async (text: string): Promise<void> => {
		write(proxy === "nginx" ? "nginx.conf" : "haproxy.cfg", text);
		const env = { PATH: [path("bin"), process.env["PATH"]].join(delimiter) };
		await succeed("sh", ["-c", `${launcher} ./reload`], { cwd: path(), env });

		// A replaced HAProxy acts on its signal a moment after the script has ended.
		if (proxy === "haproxy") await eventually("one listener", () => listeningAmong(processes(), 8080).length === 1);
	};
}
