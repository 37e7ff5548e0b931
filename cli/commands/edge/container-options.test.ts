import { expect, it } from "vitest";
import { parseVariables } from "./commands.ts";
import { type Change, planReplacement, requireReplaceable } from "./container-options.ts";
import type { Container, Image } from "./engine.ts";

const marker = "XDG_CONFIG_HOME=/data/agent/config";
const defaults = {
	Env: [marker, "PATH=/old"],
	Entrypoint: ["old"],
	Labels: { a: "image" },
	Healthcheck: { Retries: 2 },
};
const oldImage: Image = { Id: "sha256:old", Config: defaults };
const newImage: Image = { Id: "sha256:new", Config: { ...defaults, Env: [marker, "PATH=/new"], Entrypoint: ["new"] } };

const container: Container = {
	Id: "1",
	Name: "/disco",
	Image: oldImage.Id,
	RestartCount: 0,
	State: { Running: true, Restarting: false },
	Config: {
		...defaults,
		Image: "disco-edge",
		Env: ["A=1", "SECRET=a=b", ...defaults.Env],
		Cmd: ["join", "disco-join-1-abc", "-bind=10.0.0.1"],
		Labels: { a: "image", b: "user" },
	},
	HostConfig: { NetworkMode: "host", Memory: 5, Binds: ["disco:/data"] },
	Mounts: [{ Name: "disco", Destination: "/data" }],
};

const set = (variables: Record<string, string>): Change => ({ variables: new Map(Object.entries(variables)) });
const upgrade: Change = { image: undefined };

async function plan(change: Change, images: Record<string, Image | undefined> = {}, from = container) {
	const all: typeof images = { [oldImage.Id]: oldImage, "disco-edge": oldImage, ...images };
	const engine = { inspectImage: async (name: string) => all[name], pull: async () => undefined };
	return (await planReplacement(from, change, engine))?.next;
}

it("keeps the user's options, but neither the image's defaults nor a join token", async () => {
	expect(await plan(set({ A: "", B: "2" }))).toEqual({
		Image: "disco-edge",
		Env: ["SECRET=a=b", "A=", "B=2"],
		Cmd: ["join", "-bind=10.0.0.1"],
		Labels: { b: "user" },
		Healthcheck: {},
		HostConfig: { ...container.HostConfig, Mounts: [] },
	});
});

it("changing a variable does not upgrade after a build, and the next upgrade still finds the new image", async () => {
	const images = { "disco-edge": newImage };
	const next = await plan(set({ B: "2" }), images);
	expect(next?.Image).toBe(oldImage.Id);

	const changed = { ...container, Config: { ...container.Config, Image: oldImage.Id, Labels: next?.Labels ?? {} } };
	const upgraded = await plan(upgrade, images, changed);
	expect([upgraded?.Image, upgraded?.Labels]).toEqual(["disco-edge", { b: "user" }]);
});

it("an upgrade adds the capability for leases, unless they are off", async () => {
	expect((await plan(upgrade))?.HostConfig.CapAdd).toEqual(["NET_ADMIN"]);
	const withoutLeases = { ...container, Config: { ...container.Config, Env: ["DISCO_LEASES=false"] } };
	expect((await plan(upgrade, { "disco-edge": newImage }, withoutLeases))?.HostConfig.CapAdd).toBeUndefined();
});

it("plans nothing if nothing would change", async () => {
	const capable = { ...container, HostConfig: { ...container.HostConfig, CapAdd: ["CAP_NET_ADMIN"] } };
	expect(await plan(upgrade, {}, capable)).toBeUndefined();
	expect(await plan(set({ SECRET: "a=b", B: "" }))).toBeUndefined();
});

it("can upgrade a container whose image is gone", async () => {
	const images = { [oldImage.Id]: undefined, "disco-edge": newImage };
	const next = await plan(upgrade, images);
	expect([next?.Env, next?.["Entrypoint"]]).toEqual([["A=1", "SECRET=a=b"], undefined]);
	await expect(plan(set({ B: "2" }), images)).rejects.toThrow("run disco edge upgrade");
});

it("keeps the data of an anonymous volume", async () => {
	const withHost = (options: object) => ({ ...container, HostConfig: { NetworkMode: "host", ...options } });
	expect((await plan(upgrade, {}, withHost({})))?.HostConfig.Binds).toEqual(["disco:/data"]);
	expect((await plan(upgrade, {}, withHost({ Mounts: [{ Target: "/data" }] })))?.HostConfig).toMatchObject({
		Binds: [],
		Mounts: [{ Source: "disco", Target: "/data" }],
	});
});

it("gives the variables to no other image than disco-edge", async () => {
	await expect(plan({ image: "app" }, { app: { Id: "x", Config: {} } })).rejects.toThrow("app is not disco-edge");
});

const composeLabels = {
	"com.docker.compose.project": "disco-1",
	"com.docker.compose.project.config_files": "/my disco/compose.yaml",
	"com.docker.compose.service": "disco",
};

it.each<[Partial<Container>, string]>([
	[
		{ Config: { ...container.Config, Labels: composeLabels } },
		"docker compose -p disco-1 -f '/my disco/compose.yaml' up -d disco",
	],
	[{ Config: { Image: "app" } }, "is not disco-edge"],
	[{ HostConfig: { NetworkMode: "host", AutoRemove: true } }, "--rm"],
	[{ HostConfig: { NetworkMode: "bridge" } }, "--network host"],
	[{ State: { Running: true, Restarting: true } }, "is not running"],
])("refuses a container that a copy cannot replace: %#", (change, reason) => {
	expect(() => requireReplaceable({ ...container, ...change }, "disco")).toThrow(reason);
});

it("takes a secret from the environment, and quotes no wrong argument", () => {
	expect(Object.fromEntries(parseVariables(["A=b=c", "B=", "C"], { C: "x" }))).toEqual({ A: "b=c", B: "", C: "x" });
	for (const word of ["HUNTER2", "hunter2=x"])
		expect(() => parseVariables([word], {})).toThrow(/^argument 1 (?!.*hunter2)/i);
});
