import { beforeAll, describe, expect, it } from "vitest";
import { launchAgent } from "../support/agent-process.ts";
import { succeed } from "../support/programs.ts";

/**
 * Tests "Docker" in docs/reference/services.md: containers use the agent on port 53 of the bridge's address.
 * Runs in the private engine's network namespace.
 */
describe("DNS for containers", () => {
	let bridge: string;

	beforeAll(async () => {
		const interfaces = await succeed("ip", ["-4", "-o", "addr", "show", "docker0"]);
		bridge = /inet ([\d.]+)/.exec(interfaces)?.[1] ?? "";
		expect(bridge).not.toBe("");

		const agent = launchAgent(["-dev", "-log-level=warn", `-client=${bridge}`, "-dns-port=53"]);
		await agent.ready(`the agent on ${bridge}`, async () => {
			const response = await fetch(`http://${bridge}:8500/v1/health/service/consul?passing`);
			return response.ok && (await response.text()).length > 10;
		});
	});

	const put = async (path: string, body: object) => {
		const response = await fetch(`http://${bridge}:8500/v1${path}`, { method: "PUT", body: JSON.stringify(body) });
		expect(response.status).toBe(200);
	};
	/** Returns how a container's own resolver library resolves a name. */
	const resolveInContainer = (name: string, ...options: string[]) =>
		succeed("docker", [
			"run",
			"--rm",
			"--dns",
			bridge,
			"--dns-search",
			"service.consul",
			...options,
			"node:24-trixie-slim",
			"node",
			"-e",
			`require("node:dns").lookup(${JSON.stringify(name)}, (error, address) => console.log(error?.code ?? address))`,
		]);

	it("resolves services with --dns and --dns-search, whole names and short ones", async () => {
		await put("/catalog/register", { Node: "n1", Address: "10.5.0.1", Service: { Service: "web", Port: 80 } });
		expect(await resolveInContainer("web.service.consul")).toBe("10.5.0.1\n");
		expect(await resolveInContainer("web")).toBe("10.5.0.1\n");
		expect(await resolveInContainer("nobody.service.consul")).toBe("ENOTFOUND\n");
	});

	it("also resolves them on a user-defined network, where Docker's resolver is asked first", async () => {
		await succeed("docker", ["network", "create", "disco-dns-test"]);
		try {
			expect(await resolveInContainer("web", "--network", "disco-dns-test")).toBe("10.5.0.1\n");
		} finally {
			await succeed("docker", ["network", "rm", "disco-dns-test"]);
		}
	});

	it("runs the five steps of examples/nginx-dns", async () => {
		const output = await succeed("sh", ["examples/nginx-dns/steps.sh"], {
			env: {
				BRIDGE: bridge,
				WEB_IMAGE: "busybox:static",
				WEB_COMMAND: "httpd -f -p 80 -h /tmp",
				CLIENT_IMAGE: "busybox:static",
			},
			timeoutMs: 120_000,
		});
		const addresses = output
			.split(/\n\d\. .*\n/)
			.map((part) => part.split("\n").filter((line) => /^[\d.]{7,}$/.test(line)));

		expect(output.match(/^1 1 80 [0-9a-f]{8}\.addr\.dc1\.consul\.$/gm)).toHaveLength(2);
		expect(addresses.map((found) => found.length)).toEqual([0, 0, 2, 0, 1, 2]);
	});
});
