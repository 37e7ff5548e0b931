import { afterEach, expect, it } from "vitest";
import { testCa } from "../../../lib/x509/testing/test-ca.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";

afterEach(closeAgents);

it.each(["/v1/agent/version", "/v1/agent/metrics/certificates", "/v1/operator/usage"])(
	"%s is absent with -compat",
	async (path) => {
		const { base } = await agent({ compat: true });
		expect((await fetch(base + path)).status).toBe(404);
	},
);

it("tells the version, and filters members", async () => {
	const { base } = await agent();
	expect(await (await fetch(`${base}/v1/agent/version`)).json()).toMatchObject({ HumanVersion: "1.14.4" });
	expect((await fetch(`${base}/v1/agent/members?filter=Zap==1`)).status).toBe(500);
	expect(await (await fetch(`${base}/v1/agent/members?filter=Name==n1`)).json()).toEqual([]);
});

it("reports how long the agent's certificates are valid", async () => {
	const ca = testCa("ours");
	const [https, rpc] = [ca.issue(["localhost"]), ca.issue(["server.dc1.consul"], { agedDays: 10 })];
	const tls = { files: { cert: https.cert, key: https.key }, verifyIncoming: false, handshakeTimeoutMs: 1 };

	const report = async (parts: Parameters<typeof agent>[1], days = {}) => {
		const { base } = await agent(days, parts);
		return (await fetch(`${base}/v1/agent/metrics/certificates`)).json();
	};
	expect(await report({ tls })).toMatchObject({
		certificates: [
			{ id: "agent-tls", type: "agent", subject: "CN=localhost", issuer: "CN=ours", severity: "CRITICAL" },
		],
		summary: { total: 1, by_severity: { critical: 1, warning: 0, info: 0 }, by_type: { agent: 1 } },
		thresholds: { critical_days: 7, warning_days: 30 },
	});

	const both = { tls, rpcCertificate: () => rpc.cert };
	expect(await report(both, { certificateDays: { criticalDays: 0, warningDays: 1 } })).toMatchObject({
		certificates: [
			{ id: "agent-tls", days_remaining: -8, severity: "CRITICAL" },
			{ id: "agent-https", subject: "CN=localhost", days_remaining: 1, severity: "INFO" },
		],
	});
	expect(await report({ tls, rpcCertificate: () => https.cert })).toMatchObject({ summary: { total: 1 } });
	expect(await report({})).toMatchObject({ certificates: [], summary: { total: 0 } });
});
