import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { program } from "../agent/support.ts";
import { outcome, succeed } from "../support/programs.ts";
import { expectLeastPrivilege, secrets, send, startPair } from "./acl-agent.ts";

// Tests the agents' own tokens, each with minimal permissions, and that no token's secret appears anywhere.

describe("a client agent with ACLs", () => {
	it.each([["disco", "disco"]] as const)(
		"with a server of %s, one of %s works with the least rights, and without a server",
		expectLeastPrivilege,
	);

	it("never shows a secret", async () => {
		const { clientHost, serverHost, serverAgent, clientAgent } = await startPair("disco", "disco");
		const shown: string[] = [];
		const look = async (host: string, request: string, token: string, body?: object) => {
			const { text } = await send(host, request, token, body);
			shown.push(text);
		};
		const web = { Name: "web", Token: secrets.web, Check: { CheckID: "c", TTL: "1h", Status: "passing" } };
		for (const host of [serverHost, clientHost]) {
			await look(host, "PUT /v1/agent/service/register", secrets.management, web);
			await look(host, "PUT /v1/agent/token/dns", secrets.management, { Token: secrets.dns });
			await look(host, "PUT /v1/agent/token/other", secrets.management, { Token: secrets.dns });
			await look(host, "PUT /v1/agent/token/dns", secrets.management, { Token: [secrets.dns] });
			for (const token of Object.values(secrets)) {
				await look(host, `GET /v1/kv/a?token=${token}`, "");
				await look(host, `GET /v1/agent/self?tok%65n=${token}`, "");
				await look(host, "PUT /v1/agent/service/register", token, { Name: "other" });
				await look(host, "PUT /v1/event/fire/deploy", token);
			}
			for (const path of ["self", "services", "checks", "members", "metrics", "service/web"]) {
				await look(host, `GET /v1/agent/${path}`, secrets.management);
			}
			await look(host, "PUT /v1/agent/reload", secrets.management);
			const env = { CONSUL_HTTP_ADDR: `${host}:8500`, CONSUL_HTTP_TOKEN: secrets.management };
			const archive = join(clientAgent.dir, `debug-${host}`);
			for (const args of [["debug", "-duration=2s", "-interval=1s", `-output=${archive}`], ["info"], ["doctor"]]) {
				const { stdout, stderr } = await outcome(process.execPath, [program, ...args], { env });
				shown.push(stdout, stderr);
			}
			shown.push(await succeed("tar", ["-xzOf", `${archive}.tar.gz`]));
		}
		shown.push(await succeed("ps", ["-eo", "args"]));

		// Without a server, the client agent reports and logs failed calls, which carry the secrets.
		await serverAgent.stop("SIGKILL");
		const failures = await Promise.all(
			Object.values(secrets).map((token) => send(clientHost, `GET /v1/kv/a?token=${token}`, "")),
		);
		expect(failures.map(({ status }) => status)).toEqual(failures.map(() => 500));
		shown.push(...failures.map(({ text }) => text));
		await look(clientHost, "GET /v1/agent/services", secrets.dns);
		await clientAgent.stop("SIGKILL");
		shown.push(serverAgent.output(), clientAgent.output());

		expect(shown.join("\n")).toContain("Permission denied: token with AccessorID");
		for (const [name, secret] of Object.entries(secrets)) {
			const [where] = shown.filter((text) => text.includes(secret)).map((text) => around(text, secret));
			expect([name, where]).toEqual([name, undefined]);
		}
		const readable = [serverAgent, clientAgent].flatMap(({ dir }) => filesWith(dir, Object.values(secrets)));
		expect(readable.length).toBeGreaterThan(0);
		for (const path of readable) expect([path, statSync(path).mode & 0o077]).toEqual([path, 0]);
	});
});

function around(text: string, secret: string): string {
	const at = text.indexOf(secret);
	return text.slice(Math.max(0, at - 120), at + secret.length + 20);
}

function filesWith(dir: string, texts: readonly string[]): string[] {
	return readdirSync(dir, { recursive: true, withFileTypes: true })
		.filter((entry) => entry.isFile())
		.map((entry) => join(entry.parentPath, entry.name))
		.filter((path) => {
			const content = readFileSync(path, "latin1");
			return texts.some((text) => content.includes(text));
		});
}
