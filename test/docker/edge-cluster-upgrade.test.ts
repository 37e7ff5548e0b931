import { chmodSync } from "node:fs";
import { hashSync } from "bcryptjs";
import { expect, it } from "vitest";
import { newDir } from "../routes/support.ts";
import { startCrowd, withoutStreams } from "../support/crowd/index.ts";
import { startPebble } from "../support/pebble.ts";
import { eventually, succeed } from "../support/programs.ts";
import { ThreeMachines } from "./edge-cluster.ts";
import { edgeMachine } from "./edge-machine.ts";
import { waitForLog } from "./edge-upgrade.ts";
import { releasedImage } from "./released-image.ts";

const versions = ["0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"] as const;

it.for(versions)("a volume of %s keeps its certificates, routes, owners and keys", async (version, test) => {
	const released = await releasedImage(version);
	const [machine, dir] = [edgeMachine(), newDir()];
	const { docker, disco } = machine;
	chmodSync(dir.path, 0o755);
	const pebble = await startPebble({ host: "127.0.0.1", dir: dir.path, httpPort: 80 });
	test.onTestFinished(() => Promise.all([machine.remove("shop", "wiki"), pebble.stop()]).then(dir.remove), 60_000);
	await pebble.resolve("shop.example.com", "127.0.0.1");
	const acme = {
		DISCO_ACME_EMAIL: "me@example.com",
		DISCO_ACME_DIRECTORY: pebble.directory,
		DISCO_ACME_CA_FILE: pebble.caFile,
	};
	const variables = Object.entries({ ...pebble.env, ...acme }).map(([name, value]) => `--env=${name}=${value}`);
	const options = [...machine.socketOptions, `--volume=${dir.path}:${dir.path}:ro`, ...variables];
	const curl = (host: string, ...words: readonly string[]) =>
		succeed("curl", ["-sSk", "--resolve", `${host}:443:127.0.0.1`, ...words, `https://${host}/`]);
	const certificate = () => curl("shop.example.com", "-o", "/dev/null", "-w", "%{certs}");
	const keys = async () => (await disco("kv", "get", "-recurse", "")).split("\n");

	await docker("run", "-d", "--name=disco", "--network=host", "-vdisco:/data", ...options, released);
	const shop = await machine.run("shop", "-eSERVICE_5000_ROUTE=shop.example.com");
	await machine.answers("shop.example.com", shop);
	await disco("kv", "put", "disco/routes/users/staff", `ann:${hashSync("secret", 4)}`);
	await disco("kv", "put", "kept", "yes");
	const wiki = await machine.run("wiki", "-eSERVICE_5000_ROUTE=wiki.test", "-eSERVICE_5000_ROUTE_AUTH=staff");
	await expect.poll(() => curl("wiki.test", "-u", "ann:secret")).toContain(wiki);
	await expect.poll(keys).toContainEqual(expect.stringContaining("owners/wiki.test"));
	const lasting = (await keys()).filter((line) => /^kept:|\/(users|owners)\//.test(line));
	const [ca, issued] = [await machine.authority(), await certificate()];
	expect(issued).toContain("Pebble");

	await docker("stop", "disco");
	await docker("rm", "disco");
	await machine.start([], options);
	await machine.answers("shop.example.com", shop);
	expect(await certificate()).toBe(issued);
	await expect.poll(() => curl("wiki.test", "--no-insecure", "--cacert", ca, "-u", "ann:secret")).toContain(wiki);
	expect(await curl("wiki.test", "-o", "/dev/null", "-w", "%{http_code}")).toBe("401");
	await expect.poll(keys).toEqual(expect.arrayContaining(lasting));
	expect(pebble.counts().certificates).toBe(1);
});

it("a cluster of 0.3.0 with published ports upgrades one machine at a time, while the other two serve", async (test) => {
	const released = await releasedImage("0.3.0");
	const cluster = new ThreeMachines("10.79.0");
	const { all, at, addressOf } = cluster;
	test.onTestFinished(() => cluster.stop(), 180_000);
	await cluster.start("disco-demo-api");
	for (const { docker } of all) {
		await docker("tag", "disco-edge", "disco-edge:new");
		await docker("tag", released, "disco-edge");
	}
	await cluster.formCluster();
	const route = "-eSERVICE_5000_ROUTE=shop.test,http://plain.test";
	const shops = await Promise.all(all.map((each, number) => each.run("shop", `-p${addressOf(number)}::5000`, route)));
	const everywhere = async (ca?: string) => {
		for (const machine of all) for (const shop of shops) await machine.answers("shop.test", shop, ca);
	};
	await everywhere();
	await cluster.allVote();
	const ca = await at(0).authority();
	await at(0).disco("kv", "put", "kept", "yes");

	for (const number of [2, 1, 0]) {
		const { docker, start, socketOptions, disco, logs } = at(number);
		const others = [1, 2].map((step) => `${addressOf((number + step) % 3)}:80`);
		const sites = others.map((address) => ({ url: "http://plain.test/", address }));
		const crowd = await startCrowd({ sites, kinds: withoutStreams, perSecond: 40 });
		try {
			await docker("rename", "disco", "disco-old");
			await docker("tag", "disco-edge:new", "disco-edge");
			await start([], [...socketOptions, `--hostname=m${number}`, "-eDISCO_LOG_LEVEL=info"]);
			await waitForLog(at(number), "disco", "0.3.0, which cannot hand over");
			await docker("stop", "disco-old");
			await docker("rm", "disco-old");
			await everywhere(ca);
			const hasLink = async () => (await logs()).includes("the link to m2 works");
			if (number !== 2) await eventually("the link", hasLink, 90_000);
			const ways = async () =>
				expect((await disco("routes", "shop.test")).match(/across the link from m., m./g)).toHaveLength(3);
			if (number === 0) await eventually("all links", () => ways().then(() => true), 90_000);
		} finally {
			const { failures, details } = await crowd.stop();
			expect.soft(failures, details).toEqual({});
		}
	}
	expect(await at(0).disco("kv", "get", "kept")).toBe("yes\n");
}, 1_200_000);
