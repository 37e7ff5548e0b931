import { expect, it } from "vitest";
import type { Container } from "../plan/container.ts";
import { parseProject } from "../plan/project.ts";
import { Compose } from "./compose.ts";
import type { DockerCli } from "./docker-cli.ts";

/** Returns a Compose whose subcommands print these texts. */
function composeWith(outputs: Readonly<Record<string, string>>): Compose {
	const run = async (args: readonly string[]) => ({
		stdout: args.map((arg) => outputs[arg] ?? "").join(""),
		stderr: "",
	});
	return new Compose({ run } as unknown as DockerCli, []);
}

const config = JSON.stringify({ name: "shop", services: { db: {}, web: { depends_on: { db: {} } } } });
const findOutdated = (up: string) => composeWith({ up }).findOutdated(parseProject(config), [] as Container[]);

it.each([
	["2", " DRY-RUN MODE -  Container shop-db-1  Running\n DRY-RUN MODE -  Container shop-web-1  Recreate\n"],
	["5", " Container shop-db-1 Running \n Container shop-web-1 Recreate \n"],
])("reads the dry run of Compose %s", async (_, output) => {
	expect([...(await findOutdated(output))]).toEqual(["shop-web-1"]);
});

it("advises a new key for a changed network", async () => {
	await expect(findOutdated(" Network shop_default Removing \n")).rejects.toThrow(
		/shop_default .* rename the network's key/,
	);
});

it("names the version of Compose that depends_on needs", async () => {
	const debian = "2.26.1-4\n";
	await expect(composeWith({ config, version: debian }).read([])).rejects.toThrow("install Compose 2.29.3 or later");

	for (const version of ["2.29.3", "v2.40.1-desktop.1", "5.5.1"]) await composeWith({ config, version }).read([]);
	await composeWith({ config: JSON.stringify({ name: "shop", services: { web: {} } }), version: debian }).read([]);
});

it.each([
	["YAML is invalid", JSON.stringify({ name: "shop", services: { web: { command: ["$$A\x7f"] } } }), "a: |4\n b\n: ["],
	["JSON is unavailable", undefined, 'name: shop\nservices:\n  web:\n    command: ["$$A\\x7f"]\n'],
])("reads a project whose %s", async (_, json, yaml) => {
	const run = async (args: readonly string[]) => {
		const stdout = args.includes("--format=json") ? json : yaml;
		if (stdout === undefined) throw new Error("json: error calling MarshalJSON");
		return { stdout, stderr: "" };
	};

	const { project } = await new Compose({ run } as unknown as DockerCli, []).read([]);
	expect(project.services[0]?.definition.command).toEqual(["$A\x7f"]);
});
