import { chmodSync } from "node:fs";
import { hashSync } from "bcryptjs";
import { expect, it } from "vitest";
import { newDir } from "../routes/support.ts";
import { startPebble } from "../support/pebble.ts";
import { succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";
import { releasedImage } from "./released-image.ts";

const versions = ["0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0"] as const;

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
