import { afterAll, beforeAll, expect, it } from "vitest";
import { whileRunning } from "../support/programs.ts";
import { useDir } from "../template/directory.ts";
import { type PrivateNetwork, privateNetwork, startNomad } from "./servers.ts";

const { path, content, file, shows } = useDir();
let network: PrivateNetwork;
let write: Awaited<ReturnType<typeof startNomad>>;

beforeAll(async () => {
	network = await privateNetwork();
	write = await startNomad(network);
	await write("namespace/shop", { Name: "shop" });
	await write("var/db?namespace=shop", { Items: { user: "u", password: "Marker-51d0" } });
}, 120_000);
afterAll(() => network.close());

const template = (...args: string[]) => [
	process.execPath,
	"dist/disco-template.js",
	...args,
	"-template",
	`${path("in")}:${path("out")}`,
];

it("waits for a variable, and follows it and the lists", async () => {
	file(
		"in",
		'{{ (nomadVar "app").color }} {{ nomadVarListSafe "app" }} {{ nomadVarExists "db" }} {{ (nomadVar "db@shop").Keys }} {{ len nomadServices }} {{ len (nomadService 1 "key" "web") }}',
	);
	const program = network.start(template("-log-level=trace"));
	await whileRunning([program], "the other data", () => program.output().includes("received nomad.var.block(db@shop)"));
	expect(content("out")).toBeUndefined();
	for (const color of ["blue", "green"]) {
		await write("var/app", { Items: { color } });
		await shows("out", `${color} [app] false [password user] 0 0`);
	}
	// Otherwise, it can write its file again while the directory is being removed.
	await program.stop("SIGKILL");
});

it("hides the values of variables in recordings", async () => {
	file("in", '{{ (nomadVar "db").password }}');
	const { stdout } = await network.run(template("record"), { NOMAD_NAMESPACE: "shop" });
	expect(JSON.parse(stdout)).toMatchObject({ "nomad.var.block(db)": { Items: { password: "[redacted]" } } });
});
