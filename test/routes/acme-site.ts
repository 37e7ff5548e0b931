import { once } from "node:events";
import { copyFileSync, existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { expect } from "vitest";
import { freePort } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { startCrowd, withoutStreams } from "../support/crowd/index.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Pebble, startPebble } from "../support/pebble.ts";
import { eventually, succeed, whileRunning } from "../support/programs.ts";
import {
	type Application,
	type BalancerOptions,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
} from "./support.ts";

/** An agent, Pebble, an application, and balancers that share a secret. */
export class Site {
	readonly network = newNetwork();
	readonly host = `${this.network}.1`;
	readonly dir = newDir();
	readonly balancers: TestBalancer[] = [];
	agent!: DevAgent;
	pebble!: Pebble;
	application!: Application;
	#httpPort = 0;

	async start(lifetimeSeconds = 90 * 86_400): Promise<void> {
		const { host } = this;
		this.#httpPort = await freePort(host);
		this.application = await startApplication(host, "app");
		this.pebble = await startPebble({ host, dir: this.dir.path, httpPort: this.#httpPort, lifetimeSeconds });
		this.agent = await startDevAgent(discoWords, host);
	}

	/** Starts a balancer. All but the first get a copy of its key file. */
	async balancer(index: number, more: Pick<BalancerOptions, "args" | "env"> = {}): Promise<TestBalancer> {
		const { args, env, dnsCommand, root: ca } = this.pebble;
		const dataDir = join(this.dir.path, `data${index}`);

		if (index > 0) {
			const keyFile = join(this.dir.path, "data0/routes.key");
			await eventually("the key file", () => existsSync(keyFile));
			mkdirSync(dataDir, { recursive: true, mode: 0o700 });
			copyFileSync(keyFile, join(dataDir, "routes.key"));
		}

		const place = {
			host: `${this.network}.${10 + index}`,
			httpPort: this.#httpPort,
			agent: this.agent.address,
			dataDir,
		};
		const balancer = await startBalancer({
			...place,
			ca,
			env: { ...env, ...more.env },
			args: [...args, `-acme-dns-command=${dnsCommand}`, ...(more.args ?? [])],
		});

		this.balancers[index] = balancer;
		return balancer;
	}

	/** Registers a route whose host resolves to these addresses. The service is named after the host's first label. */
	async route(name: string, addresses = this.balancers.map(({ host }) => host)): Promise<void> {
		if (!name.startsWith("*")) await this.pebble.resolve(name, ...addresses);
		await register(this.agent.client, /\w+/.exec(name)?.[0] ?? "", this.application, { route: name });
	}

	disco(...words: readonly string[]): Promise<string> {
		return succeed(process.execPath, ["dist/disco.js", ...words], { env: { CONSUL_HTTP_ADDR: this.agent.address } });
	}

	async stop(): Promise<void> {
		await Promise.all(this.balancers.map((each) => each.stop()));
		await Promise.all([this.agent?.stop(), this.pebble?.stop(), this.application?.close()]);
		this.dir.remove();
	}

	async serial({ host, httpsPort: port }: TestBalancer, servername: string): Promise<string> {
		const socket = connect({ host, port, servername, ca: this.pebble.root });
		await once(socket, "secureConnect");
		const { serialNumber } = socket.getPeerCertificate();
		socket.destroy();
		return serialNumber;
	}

	/**
	 * Sends requests to the hosts until each has a new certificate. No request may fail, and HAProxy must not be
	 * reloaded.
	 */
	async expectRenewal(balancer: TestBalancer, names: readonly string[], cause: () => Promise<void>): Promise<void> {
		for (const name of names) await balancer.until(`https://${name}/`, "app");
		const serials = () => Promise.all(names.map((name) => this.serial(balancer, name)));
		const [before, reloads] = [await serials(), await balancer.reloads()];
		const sites = names.map((name) => balancer.site(`https://${name}/`));
		const crowd = await startCrowd({ sites, kinds: withoutStreams, perSecond: 100, openMax: 8 });

		try {
			await cause();
			await whileRunning(
				[balancer],
				"the renewals",
				async () => (await serials()).every((each) => !before.includes(each)),
				60_000,
			);
		} finally {
			await crowd.stop();
		}

		expect(crowd.report().failures).toEqual({});
		expect(await balancer.reloads()).toBe(reloads);
	}
}
