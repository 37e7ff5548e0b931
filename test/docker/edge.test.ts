import { afterAll, expect, it, onTestFailed } from "vitest";
import { eventually, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Tests the beginning of docs/domains.md. edge-updates.test.ts and edge-cluster.test.ts test the rest in the long suite.

const machine = edgeMachine();
afterAll(() => machine.remove("edge-shop", "edge-named"));

it("disco-edge serves a route with HTTPS, and exposes nothing else", async () => {
	onTestFailed(async () => console.error(await machine.logs()));
	await machine.start();
	await machine.run("edge-named", "-e", "SERVICE_5000_NAME=named");
	const shop = await machine.run("edge-shop", "-e", "PORT=5001", "-e", "SERVICE_5001_ROUTE=shop.test");
	await machine.answers("shop.test", shop);
	expect(await machine.get("shop.test", await machine.authority())).toContain(shop);
	await eventually("disco routes shows it", async () => (await machine.disco("routes")).includes("shop.test"));

	const status = (url: string, ...options: string[]) =>
		succeed("curl", ["-s", "-o", "/dev/null", "-w", "%{http_code}", ...options, url]);
	expect(await status("http://127.0.0.1/", "-H", "Host: shop.test")).toBe("308");
	expect(await status("http://127.0.0.1/", "-H", "Host: named.localhost")).toBe("404");
	expect(await status("http://127.0.0.1:8500/v1/kv/disco/routes/users/staff", "-X", "PUT")).toBe("403");
	const sockets = (await succeed("ss", ["-Hlntu"])).split("\n").flatMap((line) => line.split(/\s+/)[4] ?? []);
	expect(sockets.filter((address) => !/^127\.|:(80|443)$/.test(address))).toEqual([]);
}, 180_000);
