import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { dockerCheck } from "./docker-check.ts";
import { probePlan } from "./testing/probe-plan.ts";

test.for([{}, { args: ["true"] }])("a check with %j ends if Docker's response ends halfway", async (fields) => {
	const path = scratchDir().path("docker.sock");
	const server = createServer((_, response) => response.write("{", () => response.destroy())).listen(path);
	onTestFinished(() => void server.close());
	await once(server, "listening");
	vi.stubEnv("DOCKER_HOST", `unix://${path}`);
	onTestFinished(() => void vi.unstubAllEnvs());

	await import("dockerode");
	const plan = probePlan({ kind: "docker", docker: { containerId: "a" }, timeoutMs: 200, ...fields });
	expect(await dockerCheck(plan, new AbortController().signal)).toMatchObject({ status: "critical" });
});
