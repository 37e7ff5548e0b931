import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readBlocks } from "../documents/pages.ts";
import { outcome, succeed } from "../support/programs.ts";

// Tests the images of projects that migrate from registrator and consul-template (docs/migration/move.md).

const [debian = "", alpine = ""] = readBlocks(
	"docs/migration/move.md",
	"dockerfile",
	"In your own nginx or HAProxy image",
);
const image = "own-balancer";

/** Builds the image, and returns the output of a script in it. */
async function runIn(dockerfile: string, script: string): Promise<string> {
	const directory = mkdtempSync(join(tmpdir(), "disco-own-image-"));
	onTestFinished(async () => {
		rmSync(directory, { recursive: true });
		await outcome("docker", ["rmi", image]);
	});

	writeFileSync(join(directory, "Dockerfile"), dockerfile);
	await succeed("docker", ["build", "--network=none", "-t", image, directory]);
	return succeed("docker", ["run", "--rm", "--network=none", "--entrypoint=sh", image, "-ec", `cd /tmp; ${script}`]);
}

it("the lines for Debian add disco-template to HAProxy's image, also for its own user", async () => {
	const script = `printf 'defaults\\n mode http\\nlisten a\\n bind :{{ add 8000 80 }}\\n' >in
		consul-template -once -consul 127.0.0.1:8500 -template 'in:out:haproxy -c -q -f out'; cat out`;
	expect(await runIn(`${debian}USER haproxy\n`, script)).toContain("bind :8080");
}, 120_000);

it("the lines for Alpine need only BusyBox and a Node on the PATH", async () => {
	// No registry or Alpine mirror is reachable, so our Node and its libraries stand in for the package.
	const standIn = `FROM disco AS package
		USER root
		RUN mkdir -p /package/usr/bin && cp /usr/local/bin/node /package/usr/bin/ \\
			&& cp -L --parents $(ldd /usr/local/bin/node | grep -o '/[^ ]*') /package/
		FROM busybox:static`;
	const dockerfile = alpine
		.replace("FROM nginx:alpine", () => standIn)
		.replace("RUN apk add --no-cache nodejs", "COPY --from=package /package /");

	const script = `echo '{{ add 8000 80 }}' >in; consul-template -once -template 'in:out:cp out copy'; cat copy`;
	expect(await runIn(dockerfile, script)).toContain("8080");
}, 120_000);

it("the registrator's image has the original's path", async () => {
	const words = ["run", "--rm", "--network=none", "--entrypoint=/bin/registrator", "disco-registrator", "--version"];
	expect(await succeed("docker", words)).toMatch(/^disco-registrator /);
});
