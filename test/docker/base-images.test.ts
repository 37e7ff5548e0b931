import { expect, it } from "vitest";
import { succeed } from "../support/programs.ts";

it("the tested disco-edge has the system of the one that users build, and no additional programs", async () => {
	const script = `. /etc/os-release; echo "$ID $VERSION_ID"; node --version; haproxy -v | head -n 1
		ldd "$(command -v haproxy)" | grep jemalloc
		for program in busybox curl wget vi ps; do command -v $program || true; done`;

	const output = await succeed("docker", [
		"run",
		"--rm",
		"--network=none",
		"--entrypoint=sh",
		"disco-edge",
		"-c",
		script,
	]);

	expect(output).toMatch(/^debian 13\nv24\..*\nHAProxy version 3\.2\..*\n$/);
});
