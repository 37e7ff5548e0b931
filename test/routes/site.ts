import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { outcome } from "../support/programs.ts";
import {
	type Application,
	newDir,
	startApplication,
	startBalancer,
	type TestBalancer,
	writeCertificate,
} from "./support.ts";

/**
 * Runs an agent, the application `shop` and a balancer for the tests of a file or group. The balancer trusts `host` as
 * a proxy.
 */
export function useSite(...flags: readonly string[]) {
	const [host, dir] = [newHost(), newDir()];
	const certificate = writeCertificate(join(dir.path, "certificates"), ["*.example.com"]);
	const args = [`-certificates=${dir.path}/certificates`, `-trusted-proxies=${host}`, ...flags];
	const site = {
		...({} as { agent: DevAgent; shop: Application; balancer: TestBalancer }),
		host,
		certificate,
		dir: dir.path,
		/** Runs `disco routes`. */
		routes: (...words: readonly string[]) =>
			outcome(process.execPath, ["dist/disco.js", "routes", ...words], { env: { CONSUL_HTTP_ADDR: address() } }),
		async startBalancer(): Promise<void> {
			await site.balancer?.stop();
			site.balancer = await startBalancer({
				host,
				agent: address(),
				dataDir: join(dir.path, "data"),
				args,
				ca: certificate.ca,
			});
		},
	};
	const address = (): string => site.agent.address;

	beforeAll(async () => {
		site.agent = await startDevAgent(discoWords, host);
		site.shop = await startApplication(host, "shop");
		await site.startBalancer();
	});

	afterAll(async () => {
		await site.balancer?.stop();
		await Promise.all([site.agent?.stop(), site.shop?.close()]);
		dir.remove();
	});

	return site;
}
