import { expect, it } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { ComposeContainers } from "./compose-containers.ts";

it("lists the running containers that Compose has started for a service, even without ports", async () => {
	const containers = new ComposeContainers();
	const inspect = containers.wrapServiceSource(async () => ({ services: [], warnings: [] }));

	const oneOffLabels = { worker: "False", failed: "False", gone: "False", task: "True", "from-image": undefined };
	for (const [name, oneOff] of Object.entries(oneOffLabels)) {
		const Labels = {
			"com.docker.compose.project": "shop",
			"com.docker.compose.service": "worker",
			"com.docker.compose.config-hash": "cd".repeat(32),
			...(oneOff && { "com.docker.compose.oneoff": oneOff }),
		};
		const origin = { Image: `sha256:${"ab".repeat(32)}`, Created: "1970-01-01T00:00:05.123456789Z" };
		await inspect(parseContainer({ Id: name, Name: `/${name}`, Config: { Labels }, ...origin }), undefined);
	}

	const running = ["worker", "task", "from-image"].map((id) => ({ id, name: id, phase: "up" as const }));
	expect(containers.list([...running, { id: "failed", name: "failed", phase: "kept" }])).toEqual([
		{ Name: "worker", Project: "shop", Service: "worker", Image: "abababababab", Settings: "cdcd", CreatedMs: 5_123 },
	]);
});
