import { isIP } from "node:net";
import aws4 from "aws4";
import { DiscoError } from "../errors.ts";
import { quoteShort } from "../text/index.ts";
import { awsCredentials, resolveAwsRegion } from "./aws-identity.ts";
import { type CloudResponse, parseJsonResponse, request, type Variables } from "./request.ts";
import { endpointUrl, type ProviderSettings } from "./settings.ts";

const timeoutMs = 10_000;
/** Number of items per request, which is the maximum that ECS allows. */
const pageSize = 100;
const pagesMax = 100;

/** Sends a signed request to one AWS service and returns the response. Throws unless it is successful. */
type SignedCall = (headers: Readonly<Record<string, string>>, body: string) => Promise<CloudResponse>;

/**
 * Returns the addresses of the running EC2 instances or ECS tasks that have a tag. The settings are those of Consul's
 * `provider=aws`. Errors: `CLOUD_UNREACHABLE`, `CLOUD_REFUSED`, and `CLOUD_EMPTY` if nothing has the tag.
 */
export async function awsAddresses(settings: ProviderSettings, variables: Variables): Promise<readonly string[]> {
	const service = settings.get("service") === "ecs" ? "ecs" : "ec2";
	const region = await resolveAwsRegion(settings, variables);
	const credentials = await awsCredentials(settings, variables);
	const domain = region.startsWith("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
	const url = new URL(endpointUrl(settings.get("endpoint") || `${service}.${region}.${domain}`));

	const call: SignedCall = async (headers, body) => {
		const unsigned = {
			method: "POST",
			host: url.host,
			path: url.pathname,
			service,
			region,
			headers: { ...headers },
			body,
		};
		const signed = aws4.sign(unsigned, credentials).headers as Readonly<Record<string, string>>;

		const response = await request(url, { method: "POST", headers: signed, body, timeoutMs, variables });
		if (response.status !== 200) throw rejectionError(url, response);
		return response;
	};

	const listAddresses = service === "ecs" ? listTaskAddresses : listInstanceAddresses;
	const found = await listAddresses(settings, call);
	const addresses = found.filter((address) => isIP(address) !== 0);
	if (addresses.length > 0) return addresses;

	const tag = `${settings.get("tag_key")}=${settings.get("tag_value")}`;
	const kind = service === "ecs" ? "task" : "instance";
	throw new DiscoError(
		"CLOUD_EMPTY",
		`no running ${kind} in ${region} has the tag ${tag} and an address of the requested type`,
	);
}

/**
 * Builds the error for a rejected request. It includes only AWS's error code, because the message about a wrong
 * signature echoes the request with its session token.
 */
function rejectionError(url: URL, { status, text }: CloudResponse): DiscoError {
	const code = /(?:<Code>|"__type"\s*:\s*")([^<"]+)/.exec(text)?.[1];
	return new DiscoError(
		"CLOUD_REFUSED",
		`${url.host} returned status ${status}${code === undefined ? "" : ` and ${quoteShort(code)}`}`,
	);
}

/** Collects the items of all pages. `read` receives the page token, which is undefined for the first page. */
async function readAllPages(
	read: (
		token: string | undefined,
	) => Promise<{ readonly items: readonly string[]; readonly next: string | undefined }>,
): Promise<readonly string[]> {
	const all: string[] = [];
	let token: string | undefined;

	for (let page = 0; page < pagesMax; page++) {
		const { items, next } = await read(token);
		all.push(...items);
		if (!next) break;
		token = next;
	}

	return all;
}

/** The path of an instance's element in the XML response of EC2. */
const instancePath = "DescribeInstancesResponse/reservationSet/item/instancesSet/item";
/** The path of the address for each `addr_type` setting. Any other value selects the private IPv4 address. */
const addressPaths: ReadonlyMap<string | undefined, string> = new Map([
	["public_v4", `${instancePath}/ipAddress`],
	["public_v6", `${instancePath}/networkInterfaceSet/item/ipv6AddressesSet/item/ipv6Address`],
]);

function listInstanceAddresses(settings: ProviderSettings, call: SignedCall): Promise<readonly string[]> {
	const path = addressPaths.get(settings.get("addr_type")) ?? `${instancePath}/privateIpAddress`;
	return readAllPages(async (token) => {
		const form = new URLSearchParams({
			Action: "DescribeInstances",
			Version: "2016-11-15",
			"Filter.1.Name": `tag:${settings.get("tag_key")}`,
			"Filter.1.Value.1": settings.get("tag_value") ?? "",
			"Filter.2.Name": "instance-state-name",
			"Filter.2.Value.1": "running",
			MaxResults: String(pageSize),
			...(token === undefined ? {} : { NextToken: token }),
		});

		const { text } = await call(
			{ "Content-Type": "application/x-www-form-urlencoded; charset=utf-8" },
			form.toString(),
		);
		return {
			items: findElementTexts(text, path),
			next: findElementTexts(text, "DescribeInstancesResponse/nextToken")[0],
		};
	});
}

/**
 * Returns the text of each element at a path. A simple scan is enough, because EC2's XML has no comments or CDATA, and
 * addresses and tokens contain no entities.
 */
function findElementTexts(xml: string, path: string): readonly string[] {
	const texts: string[] = [];
	const openElements: string[] = [];
	const lastName = path.slice(path.lastIndexOf("/") + 1);

	for (const [, slash, name = "", attributes = "", text = ""] of xml.matchAll(/<(\/?)(\w+)\b([^<>]*)>([^<]*)/g)) {
		if (slash === "/") openElements.pop();
		else if (!attributes.endsWith("/")) {
			openElements.push(name);
			if (name === lastName && openElements.join("/") === path) texts.push(text.trim());
		}
	}

	return texts;
}

/** The fields of ECS responses that we use. */
interface EcsResponse {
	readonly clusterArns: readonly string[];
	readonly taskArns: readonly string[];
	readonly nextToken: string;
	readonly tasks: readonly {
		readonly desiredStatus?: string;
		readonly tags?: readonly { readonly key: string; readonly value: string }[];
		readonly attachments?: readonly {
			readonly details?: readonly { readonly name: string; readonly value: string }[];
		}[];
	}[];
}

async function listTaskAddresses(settings: ProviderSettings, call: SignedCall): Promise<readonly string[]> {
	const callEcs = async (action: string, body: object) => {
		const headers = {
			"Content-Type": "application/x-amz-json-1.1",
			"X-Amz-Target": `AmazonEC2ContainerServiceV20141113.${action}`,
		};
		return parseJsonResponse<EcsResponse>(await call(headers, JSON.stringify(body)), "the data from ECS");
	};

	const list = (action: string, field: "clusterArns" | "taskArns", body: object) =>
		readAllPages(async (nextToken) => {
			const response = await callEcs(action, { ...body, nextToken });
			return { items: response[field] ?? [], next: response.nextToken };
		});

	const configuredCluster = settings.get("ecs_cluster");
	const family = settings.get("ecs_family") || undefined;
	const addresses: string[] = [];

	const clusters = configuredCluster ? [configuredCluster] : await list("ListClusters", "clusterArns", {});
	for (const cluster of clusters) {
		const taskArns = await list("ListTasks", "taskArns", { cluster, family, desiredStatus: "RUNNING" });
		for (let at = 0; at < taskArns.length; at += pageSize) {
			const { tasks = [] } = await callEcs("DescribeTasks", {
				cluster,
				include: ["TAGS"],
				tasks: taskArns.slice(at, at + pageSize),
			});
			addresses.push(...tasks.flatMap((task) => findTaskAddress(task, settings) ?? []));
		}
	}

	return addresses;
}

/** Returns a task's private IPv4 address, or undefined unless the task is running and has the configured tag. */
function findTaskAddress(
	{ desiredStatus, tags = [], attachments = [] }: EcsResponse["tasks"][number],
	settings: ProviderSettings,
) {
	const hasTag = tags.some(({ key, value }) => key === settings.get("tag_key") && value === settings.get("tag_value"));
	if (!hasTag || desiredStatus !== "RUNNING") return undefined;
	return attachments.flatMap(({ details = [] }) => details).find(({ name }) => name === "privateIPv4Address")?.value;
}
