import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { background, eventually, outcome, succeed } from "../support/programs.ts";

it("a killed test leaves no engine, container or namespace behind", async () => {
	const script = "scripts/docker-engine.sh";
	const dir = mkdtempSync(join(tmpdir(), "disco-engine-"));
	const read = (name: string) => readFileSync(join(dir, name), "utf8").trim();
	const docker = (...words: string[]) => succeed("bash", [script, "run", dir, "docker", ...words]);
	const owner = background("sleep", ["600"]);
	onTestFinished(() => owner.stop());

	await succeed("bash", [script, "start", dir], { env: { DISCO_ENGINE_OWNER: String(owner.child.pid) } });
	await succeed("sh", ["-c", `docker save busybox:static | bash ${script} run ${dir} docker load`]);
	await docker("run", "-d", "--name=left", "busybox:static", "sleep", "600");
	const namespace = read("netns");
	const listed =
		(await docker("inspect", "-f", "{{.State.Pid}}", "left")) + (await succeed("ip", ["netns", "pids", namespace]));
	const states = async () => (await outcome("ps", ["-o", "state=", "-p", listed.trim().replaceAll("\n", ",")])).stdout;
	expect(await states()).toContain("S");

	// An interrupted suite kills the test's process group, which includes the daemon but not its containers.
	process.kill(Number(read("dockerd.pid")), "SIGKILL");
	await owner.stop("SIGKILL");

	await eventually("the engine's directory is removed", () => !existsSync(dir));
	await expect.poll(states).toMatch(/^[Z\s]*$/);
	expect(await succeed("ip", ["netns", "list"])).not.toContain(namespace);
});
