import { homedir } from "node:os";
import { join } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../errors.ts";
import { readTextFileSync } from "../node/index.ts";
import { type CloudResponse, parseJsonResponse, request, type Variables } from "./request.ts";
import type { ProviderSettings } from "./settings.ts";

export interface AwsCredentials {
	readonly accessKeyId: string;
	readonly secretAccessKey: string;
	readonly sessionToken?: string;
}

/** The addresses at which AWS serves instance metadata and task credentials. */
const instanceMetadataUrl = "http://169.254.169.254";
const taskCredentialsUrl = "http://169.254.170.2";
/**
 * The metadata services are local to the machine, so a short timeout is enough. It also limits the wait outside of AWS,
 * where they never respond.
 */
const timeoutMs = 2_000;
const fileBytesMax = 1024 * 1024;

/**
 * Returns the region from the settings, or else the region of this ECS task or EC2 instance. Fails with
 * `CLOUD_REFUSED`.
 */
export async function resolveAwsRegion(settings: ProviderSettings, variables: Variables): Promise<string> {
	try {
		const region = settings.get("region") || (await detectRegion(variables));
		if (region === undefined || !/^[a-z\d-]+$/.test(region)) throw new Error("expected a name such as eu-west-1");
		return region;
	} catch (error) {
		throw new DiscoError(
			"CLOUD_REFUSED",
			`failed to determine the AWS region (${errorMessage(error)}); specify region=NAME`,
		);
	}
}

async function detectRegion(variables: Variables): Promise<string | undefined> {
	const taskMetadataUrl = variables["ECS_CONTAINER_METADATA_URI_V4"];
	if (taskMetadataUrl) {
		const task = parseJsonResponse<{ TaskARN: string }>(await get(`${taskMetadataUrl}/task`), "the task's metadata");
		// An ARN has the form `arn:aws:ecs:REGION:...`.
		return task.TaskARN?.split(":")[3];
	}

	const readMetadata = await openInstanceMetadata(variables);
	const document = await readMetadata("dynamic/instance-identity/document");
	return parseJsonResponse<{ region: string }>(document, "the instance's metadata").region;
}

/**
 * Returns the first credentials found, searching in Consul's order: the settings, environment variables, the shared
 * credentials file, and the IAM role of the task or instance. Fails with `CLOUD_REFUSED`.
 */
export async function awsCredentials(settings: ProviderSettings, variables: Variables): Promise<AwsCredentials> {
	try {
		const found =
			toCredentials(settings.get("access_key_id"), settings.get("secret_access_key"), settings.get("session_token")) ??
			toCredentials(
				variables["AWS_ACCESS_KEY_ID"] || variables["AWS_ACCESS_KEY"],
				variables["AWS_SECRET_ACCESS_KEY"] || variables["AWS_SECRET_KEY"],
				variables["AWS_SESSION_TOKEN"],
			) ??
			readSharedCredentials(variables) ??
			(await fetchRoleCredentials(variables));

		if (found === undefined) throw new Error("the role has no keys");
		return found;
	} catch (error) {
		const advice = "attach an IAM role to this machine, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
		throw new DiscoError("CLOUD_REFUSED", `no AWS credentials found (${errorMessage(error)}); ${advice}`);
	}
}

function toCredentials(
	accessKeyId?: string,
	secretAccessKey?: string,
	sessionToken?: string,
): AwsCredentials | undefined {
	if (!accessKeyId || !secretAccessKey) return undefined;
	return { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) };
}

/** Reads the selected profile from the shared credentials file, which has INI syntax. */
function readSharedCredentials(variables: Variables): AwsCredentials | undefined {
	const path = variables["AWS_SHARED_CREDENTIALS_FILE"] || join(variables["HOME"] || homedir(), ".aws/credentials");
	const selectedProfile = variables["AWS_PROFILE"] || "default";

	const values = new Map<string, string>();
	let profile: string | undefined;
	for (const line of readOptionalFile(path).split("\n")) {
		profile = /^\s*\[(.*)\]/.exec(line)?.[1]?.trim() ?? profile;
		const [, key, value = ""] = /^\s*(\w+)\s*[=:]\s*"?([^\s"]+)/.exec(line) ?? [];
		if (profile === selectedProfile && key !== undefined) values.set(key.toLowerCase(), value);
	}

	return toCredentials(
		values.get("aws_access_key_id"),
		values.get("aws_secret_access_key"),
		values.get("aws_session_token"),
	);
}

/**
 * Reads a file, or returns "" if it is missing or unreadable. That is not an error, because a system service often
 * cannot read its home directory, and should then fall back to its IAM role.
 */
function readOptionalFile(path: string): string {
	try {
		return readTextFileSync(path, { maxBytes: fileBytesMax });
	} catch (error) {
		if (["ENOENT", "ENOTDIR", "EACCES"].includes(errorCode(error) ?? "")) return "";
		throw error;
	}
}

/** Fetches the temporary credentials of the container's IAM role or, outside of a container service, the instance's. */
async function fetchRoleCredentials(variables: Variables): Promise<AwsCredentials | undefined> {
	const relativeUri = variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"];
	const containerUrl =
		variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] || (relativeUri && `${taskCredentialsUrl}${relativeUri}`);
	const response = containerUrl
		? await get(containerUrl, containerHeaders(variables))
		: await fetchInstanceRoleCredentials(variables);

	const keys = parseJsonResponse<{ AccessKeyId: string; SecretAccessKey: string; Token: string }>(
		response,
		"the role's credentials",
	);
	return toCredentials(keys.AccessKeyId, keys.SecretAccessKey, keys.Token);
}

function containerHeaders(variables: Variables): Readonly<Record<string, string>> {
	const file = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"];
	const token = file
		? readTextFileSync(file, { maxBytes: fileBytesMax }).trim()
		: variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"];
	return token ? { authorization: token } : {};
}

async function fetchInstanceRoleCredentials(variables: Variables): Promise<CloudResponse> {
	const read = await openInstanceMetadata(variables);
	const [role = ""] = (await read("meta-data/iam/security-credentials/")).text.split("\n");
	return read(`meta-data/iam/security-credentials/${role.trim()}`);
}

/** Returns a function that reads a path of the instance metadata, using an IMDSv2 session if one can be opened. */
async function openInstanceMetadata(variables: Variables): Promise<(path: string) => Promise<CloudResponse>> {
	if (variables["AWS_EC2_METADATA_DISABLED"]?.toLowerCase() === "true")
		throw new Error("AWS_EC2_METADATA_DISABLED is set");

	const base = `${(variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] || instanceMetadataUrl).replace(/\/$/, "")}/latest`;
	const options = { method: "PUT", headers: { "x-aws-ec2-metadata-token-ttl-seconds": "60" }, timeoutMs };

	// With AWS's default hop limit, the session token never reaches a container, so a failure here is ignored. The
	// following request then either works without a session (IMDSv1) or reports the error.
	const session = await request(new URL(`${base}/api/token`), options).catch(() => undefined);
	const headers = session?.status === 200 ? { "x-aws-ec2-metadata-token": session.text.trim() } : {};

	return (path) => get(`${base}/${path}`, headers);
}

async function get(
	address: string,
	headers: Readonly<Record<string, string | undefined>> = {},
): Promise<CloudResponse> {
	const url = new URL(address);
	const response = await request(url, { headers, timeoutMs });
	if (response.status !== 200) throw new Error(`${url.host} returned status ${response.status}`);
	return response;
}
