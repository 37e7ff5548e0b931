import { randomBytes } from "node:crypto";
import { copyFileSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hashSync } from "bcryptjs";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { newDir } from "../routes/support.ts";
import { eventually, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { edgeMachine } from "./edge-machine.ts";

// Tests real clients against real servers through disco-edge. All of them run in the engine's network namespace, which
// has no outside access.

const machine = edgeMachine();
const directory = newDir();
const path = (name: string) => join(directory.path, name);
const servers = ["clients-seaweedfs", "clients-webdav", "clients-registry"] as const;
const hosts = ["s3.test", "dav.test", "grpc.test"];
const user = "tester";
const password = "a-password-for-tests";

/**
 * A proxy that decodes or normalizes paths breaks the signatures of these names. The large file takes three parts of a
 * multipart upload.
 */
const files = {
	"empty.txt": "",
	"large.bin": randomBytes(12 << 20),
	"a b+c&d=e;f#g?.txt": "reserved characters",
	"100%25 %2F.txt": "escapes",
	"Grüße 写真.txt": "not ASCII",
	".hidden..txt": "dots",
};

/** Returns the trailing `docker run` arguments that run one of this machine's programs in the test's directory. */
function inContainer(name: string, words: readonly string[]): string[] {
	const program = realpathSync(programPath(name));
	const mounts = ["/usr", "/lib", "/lib64", program, directory.path].map((each) => `--volume=${each}:${each}:ro`);
	return [...mounts, `--workdir=${directory.path}`, "busybox:static", program, ...words];
}

function startServer(container: (typeof servers)[number], variables: readonly string[], command: string) {
	const [name = "", ...words] = command.split(/\s+/);
	const environment = variables.map((variable) => `--env=${variable}`);
	return machine.docker("run", "-d", `--name=${container}`, ...environment, ...inContainer(name, words));
}

function runClient(name: string, ...words: readonly string[]) {
	const names = hosts.map((host) => `--add-host=${host}:127.0.0.1`);
	return machine.docker("run", "--rm", "--network=host", ...names, ...inContainer(name, words));
}

/** Runs rclone without retries, which would hide failed requests. */
const rclone = (...words: readonly string[]) =>
	runClient("rclone", "--config=rclone.conf", "--ca-cert=ca.pem", "--retries=1", "--low-level-retries=1", ...words);

const grpcurl = (method: string, request: object) =>
	runClient(
		"grpcurl",
		"-cacert=ca.pem",
		"-d",
		JSON.stringify(request),
		"grpc.test:443",
		`filer_pb.SeaweedFiler/${method}`,
	);

function startSeaweedFs() {
	const identity = { name: user, credentials: [{ accessKey: user, secretKey: password }], actions: ["Admin"] };
	writeFileSync(path("s3.json"), JSON.stringify({ identities: [identity] }));

	return startServer(
		"clients-seaweedfs",
		["SERVICE_8333_ROUTE=s3.test", "SERVICE_18888_ROUTE=grpc.test", "SERVICE_18888_ROUTE_PROTOCOL=h2c"],
		`weed server -dir=/tmp -ip=127.0.0.1 -ip.bind=0.0.0.0 -master.telemetry=false -master.peers=none
			-master.volumeSizeLimitMB=64 -volume.max=30 -s3 -s3.config=s3.json`,
	);
}

function startRegistry() {
	const configuration = {
		version: "0.1",
		storage: { filesystem: { rootdirectory: "/tmp" } },
		auth: { htpasswd: { realm: "test", path: path("users") } },
		http: { addr: ":5000" },
	};
	writeFileSync(path("users"), `${user}:${hashSync(password, 4)}\n`);
	writeFileSync(path("registry.yml"), JSON.stringify(configuration));

	// The engine itself is the client, and can resolve no other name.
	return startServer("clients-registry", ["SERVICE_5000_ROUTE=localhost"], "docker-registry serve registry.yml");
}

beforeAll(async () => {
	mkdirSync(path("files"));
	for (const [name, content] of Object.entries(files)) writeFileSync(path(`files/${name}`), content);

	const remotes = `[s3]
		type = s3
		provider = SeaweedFS
		endpoint = https://s3.test
		access_key_id = ${user}
		secret_access_key = ${password}
		upload_cutoff = 5M
		[dav]
		type = webdav
		url = https://dav.test`;
	writeFileSync(path("rclone.conf"), remotes);

	await machine.start();
	await startSeaweedFs();
	await startRegistry();
	await startServer("clients-webdav", ["SERVICE_8080_ROUTE=dav.test"], "rclone serve webdav --addr=:8080 /tmp");

	await machine.answers("s3.test", "AccessDenied");
	await machine.answers("dav.test", "<html");
	copyFileSync(await machine.authority(), path("ca.pem"));

	// Its gateway listens before its volume server has joined, and can return 500 for the first parallel uploads to a
	// bucket.
	for (const bucket of ["s3:ready", "s3:one", "s3:two"])
		await eventually(`${bucket} stores files`, () => rclone("copy", "ca.pem", bucket).then(() => true), 90_000);
	for (const bucket of ["s3:one", "s3:two"]) await rclone("delete", bucket);
}, 240_000);

afterEach(async ({ task }) => {
	if (task.result?.state === "fail") console.error(await machine.logs(), await machine.disco("routes", "log"));
});

afterAll(async () => {
	await machine.remove(...servers);
	directory.remove();
});

describe.each(["s3", "dav"])("rclone's client for %s", (remote) => {
	it.each([
		["HTTP/2", "two", []],
		["HTTP/1.1", "one", ["--disable-http2"]],
	])("uploads, downloads, renames and deletes files over %s", async (_version, bucket, options) => {
		const target = `${remote}:${bucket}`;
		await rclone(...options, "copy", "files", target);
		await rclone(...options, "check", "--download", "files", target);

		await rclone(...options, "moveto", `${target}/Grüße 写真.txt`, `${target}/moved ü.txt`);
		expect(await rclone(...options, "cat", "--offset=4", `${target}/moved ü.txt`)).toBe("ASCII");

		await rclone(...options, "delete", target);
		expect(await rclone(...options, "lsf", target)).toBe("");
	});
});

it("the S3 server accepts a presigned URL, and refuses a wrong signature", async () => {
	await rclone("copy", "files/100%25 %2F.txt", "s3:signed");
	const url = (await rclone("link", "--expire=1h", "s3:signed/100%25 %2F.txt")).trim();

	expect(await succeed("curl", ["-sS", "--cacert", path("ca.pem"), "--resolve", "s3.test:443:127.0.0.1", url])).toBe(
		"escapes",
	);
	await expect(rclone("lsf", "--s3-secret-access-key=wrong", "s3:signed")).rejects.toThrow("SignatureDoesNotMatch");
});

// grpcurl finds each method by reflection, which uses a bidirectional stream.
it("grpcurl makes unary and streaming calls, and gets the server's error", async () => {
	for (const name of ["first", "second"]) {
		await grpcurl("CreateEntry", { directory: "/calls", entry: { name, attributes: {} } });
	}

	expect(await grpcurl("ListEntries", { directory: "/calls" })).toMatch(/"first".*"second"/s);
	await expect(grpcurl("LookupDirectoryEntry", { directory: "/calls", name: "third" })).rejects.toThrow(
		"no entry is found",
	);
});

it("Docker logs in to a registry, pushes an image, and pulls it again", async () => {
	const docker = (...words: readonly string[]) => machine.docker("--config", path("docker"), ...words);
	const image = "localhost/team/files:1";
	await succeed("tar", ["-cf", path("layer.tar"), "-C", path("files"), "."]);
	const id = await docker("import", path("layer.tar"), image);
	await eventually("the registry has its certificate", () => machine.get("localhost", path("ca.pem")).then(() => true));

	await docker("login", "-u", user, "-p", password, "localhost");
	expect(await docker("push", image)).not.toContain("Retrying");

	await docker("rmi", image);
	expect(await docker("pull", image)).toContain("Pull complete");
	expect(await docker("inspect", "--format={{.Id}}", image)).toBe(id);
	await docker("rmi", image);
});
