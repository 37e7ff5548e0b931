import { describe, expect, it } from "vitest";
import { FakeClock, FakeDisk } from "../../../lib/env/testing/index.ts";
import { createLogger, type Logger, silentLogger } from "../../../lib/log/index.ts";
import type { AclConfig, ConfiguredTokens } from "../../config/index.ts";
import { openAgentTokens } from "./agent-tokens.ts";
import { openTokensFile } from "./tokens-file.ts";

const path = "/data/acl-tokens.json";

function configWith(tokens: Partial<ConfiguredTokens>): AclConfig {
	return {
		enabled: true,
		defaultPolicy: "deny",
		downPolicy: "extend-cache",
		tokenTtlMs: 0,
		policyTtlMs: 0,
		roleTtlMs: 0,
		tokenPersistence: true,
		tokenReplication: false,
		keyListPolicy: false,
		tokens: {
			initialManagement: "",
			agentRecovery: "",
			default: "",
			agent: "",
			replication: "",
			configFileServiceRegistration: "",
			dns: "",
			...tokens,
		},
	};
}

const open = (disk: FakeDisk | undefined, tokens: Partial<ConfiguredTokens> = {}, logger: Logger = silentLogger) =>
	openAgentTokens(configWith(tokens), disk && openTokensFile("/data", disk), logger);

describe("the agent's tokens", () => {
	it("fall back to the default token", async () => {
		const tokens = await open(undefined, { default: "d" });
		expect([tokens.forAgent(), tokens.forDns(), tokens.forFileRegistrations(), tokens.forReplication()]).toEqual([
			"d",
			"d",
			"d",
			"",
		]);

		await tokens.replace("dns", "n");
		await tokens.replace("agent", "a");
		await tokens.replace("config_file_service_registration", "f");
		expect([tokens.forRequests(), tokens.forAgent(), tokens.forDns(), tokens.forFileRegistrations()]).toEqual([
			"d",
			"a",
			"n",
			"f",
		]);
	});

	it("never accept an empty recovery token", async () => {
		const tokens = await open(undefined);
		expect(tokens.isRecovery("")).toBe(false);
		await tokens.replace("agent_recovery", "r");
		expect([tokens.isRecovery("r"), tokens.isRecovery("s"), tokens.isRecovery("")]).toEqual([true, false, false]);
	});

	it("are replaced by those of a new configuration, unless they are on disk", async () => {
		const inMemory = await open(undefined, { agent: "a" });
		await inMemory.replace("agent", "b");
		inMemory.reload(configWith({ agent: "c" }));
		expect(inMemory.forAgent()).toBe("c");

		const onDisk = await open(new FakeDisk(), { agent: "a" });
		await onDisk.replace("agent", "b");
		onDisk.reload(configWith({ agent: "c", dns: "n" }));
		expect([onDisk.forAgent(), onDisk.forDns()]).toEqual(["b", "n"]);
	});
});

describe("the file with the agent's tokens", () => {
	it("has the format of Consul, and takes precedence over the configuration with a warning that shows no token", async () => {
		const disk = new FakeDisk();
		const first = await open(disk, { default: "configured" });
		await Promise.all([first.replace("default", "one"), first.replace("agent", "x"), first.replace("default", "two")]);
		expect(new TextDecoder().decode(await disk.read(path))).toBe('{"default":"two","agent":"x"}');

		const lines: string[] = [];
		const logger = createLogger({ level: "info", clock: new FakeClock(), write: (line) => lines.push(line) });
		const second = await open(disk, { default: "configured" }, logger);
		expect(second.forRequests()).toBe("two");
		expect(lines).toEqual([expect.stringContaining("acl.tokens.default is ignored")]);
		expect(lines.join()).not.toMatch(/configured|two/);
	});

	it("may come from an older Consul, or be empty after a power cut", async () => {
		const disk = new FakeDisk();
		await disk.writeAtomic(path, new TextEncoder().encode('{"agent_master":"r","other":"x"}'));
		expect((await open(disk)).isRecovery("r")).toBe(true);
		await disk.writeAtomic(path, new Uint8Array(20));
		expect((await open(disk, { agent: "a" })).forAgent()).toBe("a");
	});

	it.each([
		["{secret", "is not JSON"],
		['["secret"]', "is not a JSON object"],
		['{"agent":{"a":"secret"}}', 'has a value for "agent" that is not a string'],
	])("is refused if it is %s", async (content, reason) => {
		const disk = new FakeDisk();
		await disk.writeAtomic(path, new TextEncoder().encode(content));
		const error = await open(disk).catch((thrown: unknown) => String(thrown));
		expect(error).toContain(`${path} ${reason}`);
		expect(error).not.toContain("secret");
	});
});
