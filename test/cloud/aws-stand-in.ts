import { createHash, createHmac } from "node:crypto";
import type { IncomingMessage, RequestListener } from "node:http";
import { text } from "node:stream/consumers";

// Simulates the parts of AWS that `provider=aws` uses: instance metadata, task metadata, EC2 and ECS.

/** The secret of each access key is its ID with this prefix. */
export const secretPrefix = "secret-of-";
export const region = "eu-west-1";

type Response = readonly [status: number, body: string];

const roleKeys = (id: string): Response => [
	200,
	JSON.stringify({ AccessKeyId: id, SecretAccessKey: `${secretPrefix}${id}`, Token: "session" }),
];

/** Returns a request handler. `signers` collects the access key ID of each correctly signed request. */
export function awsStandIn(serverAddress: string, signers: string[]): RequestListener {
	function reply(request: IncomingMessage, body: string): Response {
		if (request.method !== "POST") return metadata(request);
		const signer = verifySigner(request, body);
		if (signer === undefined)
			return [401, "<Response><Errors><Error><Code>AuthFailure</Code></Error></Errors></Response>"];
		signers.push(signer);
		const action = String(request.headers["x-amz-target"]).split(".")[1];
		return [
			200,
			action === undefined
				? instances(new URLSearchParams(body), serverAddress)
				: JSON.stringify(tasks(action, JSON.parse(body))),
		];
	}
	return (request, response) =>
		void text(request).then((body) => {
			const [status, content] = reply(request, body);
			response.writeHead(status).end(content);
		});
}

/** Under `/v1`, the instance metadata service has no sessions. */
function metadata({ url = "", method, headers }: IncomingMessage): Response {
	if (url === "/task/task") return [200, JSON.stringify({ TaskARN: `arn:aws:ecs:${region}:1:task/a/b` })];
	if (url === "/task/keys") return headers.authorization === "task-token" ? roleKeys("task") : [401, ""];
	if (url === "/latest/api/token" && method === "PUT") return [200, "imds-token"];
	if (!url.startsWith("/v1/") && headers["x-aws-ec2-metadata-token"] !== "imds-token") return [401, ""];
	if (url.endsWith("/latest/dynamic/instance-identity/document")) return [200, JSON.stringify({ region })];
	if (url.endsWith("/latest/meta-data/iam/security-credentials/")) return [200, "role\n"];
	return url.endsWith("/latest/meta-data/iam/security-credentials/role") ? roleKeys("instance") : [404, ""];
}

/** Verifies a Signature Version 4 independently of the library that created it. */
export function verifySigner(
	{ method, url = "", headers }: IncomingMessage,
	body: string,
	wantedScope?: string,
): string | undefined {
	const [, id = "", scope = "", names = "", signature] =
		/Credential=(\w+)\/(\S+), SignedHeaders=(\S+), Signature=(\w+)/.exec(headers.authorization ?? "") ?? [];
	const hash = (content: string) => createHash("sha256").update(content).digest("hex");
	const signed = names.split(";").map((name) => `${name}:${String(headers[name])}\n`);
	const [path, query = ""] = url.split("?");
	const canonical = [method, path, query.split("&").sort().join("&"), signed.join(""), names, hash(body)].join("\n");
	const statement = ["AWS4-HMAC-SHA256", headers["x-amz-date"], scope, hash(canonical)].join("\n");
	let key = Buffer.from(`AWS4${secretPrefix}${id}`);

	for (const part of [...scope.split("/"), statement]) key = createHmac("sha256", key).update(part).digest();
	const service = headers["x-amz-target"] === undefined ? "ec2" : "ecs";
	const hasSession = !["instance", "task"].includes(id) || headers["x-amz-security-token"] === "session";

	return key.toString("hex") === signature && scope.includes(wantedScope ?? `/${region}/${service}/`) && hasSession
		? id
		: undefined;
}

/** The tag `role=server` matches the test's server, and `role=many & more` matches two pages of results. */
function instances(form: URLSearchParams, serverAddress: string): string {
	const filters = ["1.Name", "1.Value.1", "2.Name", "2.Value.1"].map((name) => form.get(`Filter.${name}`)).join();
	const page = (items: string, next = "") =>
		`<?xml version="1.0" encoding="UTF-8"?>\n<DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">
		<reservationSet><item><reservationId>r-1</reservationId><groupSet/><instancesSet>${items}</instancesSet></item></reservationSet>${next}
		</DescribeInstancesResponse>`;
	const instance = (address: string, more = "") =>
		`<item><instanceId>i-1</instanceId><privateIpAddress>${address}</privateIpAddress>${more}</item>`;
	if (filters === "tag:role,server,instance-state-name,running") return page(instance(serverAddress));
	if (filters !== "tag:role,many & more,instance-state-name,running") return page("");
	if (form.get("NextToken") === "a+b/c=") return page(instance("10.0.0.2"));
	const more = `<ipAddress>192.0.2.1</ipAddress><networkInterfaceSet><item><privateIpAddress>10.9.9.9</privateIpAddress>
		<ipv6AddressesSet><item><ipv6Address>2001:db8::1</ipv6Address></item></ipv6AddressesSet></item></networkInterfaceSet>`;
	return page(instance("10.0.0.1", more), "<nextToken>a+b/c=</nextToken>");
}

/** Each of the two clusters has a server and a task with a different tag. */
function tasks(
	action: string,
	{
		cluster,
		nextToken,
		family,
		tasks: names = [],
	}: { cluster?: string; nextToken?: string; family?: string; tasks?: string[] },
): object {
	if (action === "ListClusters")
		return nextToken === undefined ? { clusterArns: ["1"], nextToken: "n" } : { clusterArns: ["2"] };
	if (action === "ListTasks") return { taskArns: family === "other" ? [] : ["server", "web"] };
	return {
		tasks: names.map((name, at) => ({
			desiredStatus: "RUNNING",
			tags: [{ key: "role", value: name }],
			attachments: [
				{
					details: [
						{ name: "subnetId", value: "s" },
						{ name: "privateIPv4Address", value: `10.${cluster}.0.${at + 1}` },
					],
				},
			],
		})),
	};
}
