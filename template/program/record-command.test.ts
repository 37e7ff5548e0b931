import { expect, it } from "vitest";
import { balancerPlugin } from "../../balancer/plugin.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { loadConfigText } from "../config/index.ts";
import { createSecrets } from "./process-secrets.ts";
import { record } from "./record-command.ts";

it("records neither a secret nor a key's name that contains it", async () => {
	const { address } = await startEmbeddedAgent({
		"GET /v1/agent/connect/ca/leaf/web": { PrivateKeyPEM: "hush-hush-1" },
	});
	const contents = "{{ with caLeaf `web` }}{{ keyExists .PrivateKeyPEM }}{{ end }}";
	const text = `consul { address = "${address}" } template { contents = "${contents}" destination = "unused" }`;
	const config = { ...loadConfigText(text, "test"), once: true, dry: true };
	const printed: string[] = [];

	expect(await record(config, createSecrets(config, silentLogger), balancerPlugin, (line) => printed.push(line))).toBe(
		0,
	);
	expect(printed.join("")).toMatch(/"PrivateKeyPEM": "\[redacted\]".*"kv\.\w+\(\[redacted\]\)"/s);
	expect(printed.join("")).not.toContain("hush");
});
