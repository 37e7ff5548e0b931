import { describe, expect, it } from "vitest";
import { succeed } from "../support/programs.ts";
import { useBridgeAgent } from "./bridge-agent.ts";

const web = {
	WEB_IMAGE: "busybox:static",
	WEB_COMMAND: "httpd -f -p 80 -h /tmp",
	CLIENT_IMAGE: "busybox:static",
};

describe("examples with containers", () => {
	const bridge = useBridgeAgent();

	it("docker-dns: Docker's alias also returns containers that hang, disco does not", async () => {
		const output = await succeed("sh", ["examples/docker-dns/run.sh"], {
			env: { BRIDGE: bridge(), ...web },
			timeoutMs: 180_000,
		});
		const parts = output.split(/\n\d\. .*\n|nginxnet:\n/);
		const counts = parts.map((part) => part.split("\n").filter((line) => /^[\d.]{7,}$/.test(line)).length);
		expect(counts).toEqual([0, 2, 2, 0, 1, 2, 2]);
		expect(output.match(/^1 1 80 [0-9a-f]{8}\.addr\.dc1\.consul\.$/gm)).toHaveLength(2);
	});
});
