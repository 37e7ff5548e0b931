import { afterAll, expect, it } from "vitest";
import { outcome, succeed } from "../support/programs.ts";
import { compose, curl } from "./compose-project.ts";

// Tests the demo with access control: every program works with its own token, and requests without a token are
// rejected.

const files = ["-f", "compose.yaml", "-f", "examples/demo/acl.compose.yaml"];

afterAll(() => compose(...files, "down", "-v", "-t", "2"));

it("runs the whole demo, and shows no secret", async () => {
	expect(await compose(...files, "up", "--no-build", "demo")).toContain("demo: everything was seen");

	expect(await curl("http://127.0.0.1:8500/v1/health/service/api")).toBe("[]");
	const register = ["-X", "PUT", "-d", '{"Name":"api"}', "http://127.0.0.1:8500/v1/agent/service/register"];
	expect(await curl("-o", "/dev/null", "-w", "%{http_code}", ...register)).toBe("403");

	const containers = ["disco-registrator-1", "disco-haproxy-1"];
	const read = (container: string, ...user: string[]) =>
		outcome("docker", ["exec", ...user, container, "cat", "/run/token/secret"]);
	const shown = (await succeed("docker", ["inspect", ...containers])) + (await compose(...files, "logs"));
	for (const container of containers) {
		const secret = (await read(container)).stdout.trim();
		expect(secret).toMatch(/^[\da-f-]{36}$/);
		expect(shown.includes(secret)).toBe(false);
		expect((await read(container, "--user", "1234")).exitCode).not.toBe(0);
	}
});
