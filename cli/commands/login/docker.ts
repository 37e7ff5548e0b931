import { execFile } from "node:child_process";
import type { Profile } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { CommandIo } from "../../command.ts";
import { edgeProfileFile, isEdgeImage } from "../edge/image.ts";
import { writeProfile } from "../profile.ts";
import { fetchTokenKind, reportLogin, requireReplaceableProfile } from "./profiles.ts";

const timeoutMs = 30_000;
const retryMs = 500;

interface InspectedContainer {
	readonly State: { readonly Running: boolean };
	readonly Config: { readonly Env: readonly string[] | null };
	readonly HostConfig: { readonly NetworkMode: string };
}

/**
 * Copies the profile (the saved agent address and token) of a disco-edge container into the user's profile. If the
 * container's token is not a management token, as on a server that joined an existing cluster, it first runs
 * `disco login -server` in the container to obtain one.
 */
export async function loginWithDocker(container: string, io: CommandIo): Promise<number> {
	await requireEdgeContainer(container, io);
	const { profile, kind } = await waitForProfile(container, io);

	const login = `docker:${container}`;
	requireReplaceableProfile(io, (existing) => existing.login === login || existing.token === profile.token);

	if (kind !== "management") {
		await runDocker(["exec", "--", container, "disco", "login", "-server"], io).catch((error: unknown) => {
			// A limited token is still worth copying, but a token that the agent rejects is not.
			if (kind === "unknown") throw error;
			io.stderr(`Warning: the token cannot manage the cluster or read your keys: ${errorMessage(error)}\n`);
		});
	}

	await writeProfile(io.env, { ...(await readContainerProfile(container, io)), login });
	reportLogin(io);
	return 0;
}

/** Fails unless the container is a running disco-edge whose agent can be reached from this machine. */
async function requireEdgeContainer(container: string, io: CommandIo): Promise<void> {
	const text = await runDocker(["container", "inspect", "--format={{json .}}", "--", container], io).catch(
		(error: unknown) => {
			// "no such" also occurs in the error for a missing Docker socket, which mentions connecting.
			const isContainerMissing = /no such/i.test(errorMessage(error)) && !/connect/i.test(errorMessage(error));
			if (!isContainerMissing) throw error;
			throw loginError(
				`no container "${container}" exists; start disco-edge, or specify the container's name with -container`,
			);
		},
	);
	const { State, Config, HostConfig } = JSON.parse(text) as InspectedContainer;

	if (!isEdgeImage(Config))
		throw loginError(`container "${container}" is not disco-edge; specify the correct container with -container`);
	if (!State.Running) throw loginError(`container "${container}" is not running; run: docker start ${container}`);
	if (HostConfig.NetworkMode !== "host")
		throw loginError(
			`this machine cannot reach the agent, because "${container}" runs without --network host; use docker exec ${container} disco`,
		);
}

/**
 * Waits for the container's profile. A container that has just started needs a few seconds to write it and to start its
 * agent.
 */
async function waitForProfile(container: string, io: CommandIo) {
	const deadlineMs = nodeClock.monotonicMs() + timeoutMs;
	for (;;) {
		try {
			const profile = await readContainerProfile(container, io);
			return { profile, kind: await fetchTokenKind(profile) };
		} catch (error) {
			if (nodeClock.monotonicMs() > deadlineMs)
				throw loginError(`${errorMessage(error)}; run docker logs ${container} to find the cause`);
			await pause(retryMs, nodeClock);
		}
	}
}

async function readContainerProfile(container: string, io: CommandIo): Promise<Profile> {
	const text = await runDocker(["exec", "--", container, "cat", edgeProfileFile], io);
	try {
		return JSON.parse(text.trim()) as Profile;
	} catch {
		// Discard the parser's error, because its message would quote the token.
		throw loginError(`${edgeProfileFile} in the container is not JSON`);
	}
}

/** Runs the `docker` CLI, so that it reaches the same engine as the user's other commands. */
function runDocker(args: readonly string[], { env }: CommandIo): Promise<string> {
	return new Promise((resolve, reject) => {
		execFile("docker", args, { env, timeout: timeoutMs }, (error, stdout, stderr) => {
			if (error === null) return resolve(stdout);
			if (error.code === "ENOENT") return reject(loginError("docker is not on the PATH"));

			const reason = stderr.trim().replace(/^Error: /, "") || error.message;
			const advice = /permission denied while/i.test(reason)
				? "; add your user to the docker group, or run disco with sudo"
				: "";
			reject(loginError(reason + advice));
		});
	});
}

function loginError(message: string): DiscoError {
	return new DiscoError("LOGIN_FAILED", message);
}
