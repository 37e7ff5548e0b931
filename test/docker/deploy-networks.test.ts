import { expect, it } from "vitest";
import { migration, newProject, timeoutMs, useDeployMachine, visit } from "./deploy-steps.ts";

useDeployMachine();

it(
	"moves an application into the network of a new VPN that has its route, with its configs and secrets",
	async () => {
		const shop = newProject("vpn");
		const write = (script: string, version: string) =>
			shop.write(
				{
					vpn: {
						...migration(script),
						environment: { SERVICE_5000_ROUTE: "http://vpn.test" },
						deploy: { update_config: { monitor: "1s" } },
					},
					web: shop.web(version, {
						environment: { SERVICE_5000_ROUTE: undefined },
						// Docker refuses the image's EXPOSE in the copy of a container that has no network of its own.
						image: "disco-demo-api",
						network_mode: "service:vpn",
						configs: [{ source: "menu", target: "/etc/shop/menu" }],
						secrets: ["password"],
					}),
				},
				{ configs: { menu: { content: "soup " } }, secrets: { password: { environment: "PATH" } } },
			);
		const expectToServe = async (version: string) => {
			const visitors = await visit(shop);
			await visitors.get(version);
			await visitors.stop();

			const files = await shop.docker("exec", "vpn-web-1", "cat", "/etc/shop/menu", "/run/secrets/password");
			expect([files.trim(), (await shop.containers()).length]).toEqual([`soup ${process.env["PATH"]}`, 2]);
		};

		write("sleep 1000", "one");
		await shop.docker("compose", "up", "--detach");
		await expectToServe("one");

		// An unselected container keeps its own settings.
		write("sleep 1001", "two");
		expect(await shop.deploy("vpn")).toContain("moving vpn-web-1");
		await expectToServe("one");

		write("sleep 1002", "crashes");
		expect(await shop.failToDeploy()).toContain("Rolled back: the previous version is serving");
		await expectToServe("one");

		write("sleep 1003", "two");
		await shop.deploy();
		await expectToServe("two");
	},
	timeoutMs,
);
