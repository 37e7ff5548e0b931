import { expect, it } from "vitest";
import { DiscoError } from "../../../lib/errors.ts";
import { diagnoseJoinFailure } from "./join-failure.ts";

it.each([
	["Member 's1' part of wrong datacenter 'dc1'", "DATACENTER_DIFFERS", "-datacenter) to dc1"],
	["Member 'c1' has conflicting node ID '85' with this agent's ID", "NODE_ID_DOUBLE", "was copied from c1"],
	["malformed gossip: none of our keys opens the stream", "GOSSIP_KEY_DIFFERS", "-encrypt"],
	["malformed gossip: a stream that none of our keys opens", "GOSSIP_KEY_DIFFERS", "-encrypt"],
	["malformed gossip: Remote state is encrypted and encryption is not configured", "GOSSIP_KEY_DIFFERS", "-encrypt"],
	["Encryption is configured but remote state is not encrypted", "GOSSIP_KEY_DIFFERS", "remove encrypt"],
	["something else", "JOIN_FAILED", "logs"],
])("names the cause of: %s", (text, code, advice) => {
	expect(diagnoseJoinFailure(new Error(`failed to join 10.0.0.1:8301: ${text}`))).toMatchObject({
		code,
		advice: expect.stringContaining(advice),
	});
});

it.each(["CONNECTION_REFUSED", "CONNECT_TIMEOUT", "JOIN_ADDRESS_UNKNOWN"] as const)(
	"recognizes an unreachable agent by the code %s",
	(code) => {
		const cause = new AggregateError([new DiscoError(code, "")]);
		expect(diagnoseJoinFailure(new DiscoError("JOIN_FAILED", "", { cause }))).toMatchObject({
			code: "JOIN_UNREACHABLE",
			advice: expect.stringContaining("-retry-join"),
		});
	},
);

it("recognizes a failed discovery by its code, whatever its message says", () => {
	expect(diagnoseJoinFailure(new DiscoError("DISCOVERY_FAILED", "connection refused")).code).toBe("DISCOVERY_FAILED");
});
