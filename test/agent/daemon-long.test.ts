import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { startAgent, temporaryDir } from "./support.ts";

const host = newHost();

it("reloads a large configuration, names a mistake in it, and ends with the newest one if reloads overlap", async () => {
	const file = join(temporaryDir(), "services.hcl");
	const write = (count: number, tag: string, more = "") => {
		const service = (at: number) => `services { name = "s${at}", tags = ["${tag}"], check { ttl = "1h" } }\n`;
		writeFileSync(file, Array.from({ length: count }, (_, at) => service(at)).join("") + more);
	};

	write(1, "first");
	const agent = await startAgent(host, { httpPort: 8500, args: [`-config-file=${file}`] });
	const reload = () => fetch(`http://${host}:8500/v1/agent/reload`, { method: "PUT" });
	const tags = async () => Object.values(await agent.client.agent.services()).flatMap(({ Tags }) => Tags);

	write(600, "second");
	expect((await reload()).status).toBe(200);
	expect(await tags()).toEqual(Array(600).fill("second"));
	write(600, "third", "colour = 1");
	expect(await (await reload()).text()).toContain(`${file}:601:1: unknown key "colour"`);
	expect(await tags()).toEqual(Array(600).fill("second"));
	write(600, "third");
	const slow = reload();
	await eventually("the reload has begun", async () => (await tags()).includes("third"));
	write(2, "fourth");
	expect((await Promise.all([slow, reload()])).map(({ status }) => status)).toEqual([200, 200]);
	expect(await tags()).toEqual(["fourth", "fourth"]);
});
