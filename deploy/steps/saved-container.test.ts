import { expect, it, vi } from "vitest";
import { restoreContainer } from "./saved-container.ts";

it("a restored container gets its previous anonymous volume", async () => {
	const engine = { create: vi.fn(), image: async () => ({ Id: "image" }) };
	const container = {
		Id: "id",
		Image: "image",
		Config: { Image: "db" },
		HostConfig: { NetworkMode: "", PidMode: "", IpcMode: "", Mounts: [{ Type: "volume", Target: "/data" }] },
		NetworkSettings: { Networks: {} },
		Mounts: [{ Type: "volume", Name: "f00d", Destination: "/data", RW: true }],
	};

	await restoreContainer({ host: { engine } } as never, { container: container as never, files: new Map() });
	expect(engine.create.mock.lastCall).toMatchObject([
		expect.any(String),
		{ HostConfig: { Mounts: [{ Source: "f00d", Target: "/data" }] } },
	]);
});
