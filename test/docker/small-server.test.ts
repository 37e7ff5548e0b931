import { expect, it, onTestFinished } from "vitest";
import { outcome, succeed } from "../support/programs.ts";

const image = "disco-edge:small-server";
/** A server with 1 GB and no swap has about this much to spare. */
const limit = "700m";

it("the README's build of disco-edge fits into the memory that the manual states", async () => {
	onTestFinished(async () => void (await outcome("docker", ["rmi", image])));
	// Docker only warns if it cannot enforce a limit.
	expect((await succeed("docker", ["info", "--format", "{{.MemoryLimit}}"])).trim()).toBe("true");

	// BuildKit ignores these options, and the legacy builder applies them to each step.
	const limits = [`--memory=${limit}`, `--memory-swap=${limit}`];
	const build = ["build", "--no-cache", "--network=none", ...limits, "-t", image, "--target", "edge", "."];
	await succeed("docker", build, { env: { DOCKER_BUILDKIT: "0" }, timeoutMs: 840_000 });

	expect(await succeed("docker", ["run", "--rm", "--network=none", "--entrypoint=disco", image, "version"])).toMatch(
		/\d/,
	);
}, 900_000);
