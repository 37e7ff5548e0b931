import { describe, expect, test } from "vitest";
import { inspectResponse } from "../../testing/containers.ts";
import { tagsTemplate } from "./template.ts";

const inspect = inspectResponse({
	name: "rg-a",
	environment: { ROLE: "front", ROLE2: "b" },
	labels: { tier: "gold" },
	published: { "80/tcp": ["0.0.0.0:8001"] },
});
const nowhere = () => Promise.reject(new Error("no documents here"));

describe("a template over Docker's response", () => {
	test.each([
		["prod,x", "prod,x"],
		["{{.Name}},{{.Config.Image}}", "/rg-a,acme/foobar:1.2"],
		["{{.ID | len}}", "64"],
		['{{matchFirstElement "^ROLE=" .Config.Env}}', "ROLE=front"],
		['{{join "+" (matchAllElements "^ROLE" .Config.Env)}}', "ROLE=front+ROLE2=b"],
		['{{join "+" (split "." "p.q.r")}}', "p+q+r"],
		['{{mIndex "tier" .Config.Labels}}{{mIndex "none" .Config.Labels}}', "gold"],
		["{{sIndex 0 .Config.Env}},{{sIndex 9 .Config.Env}}", "ROLE=front,"],
		['{{splitIndex 1 ":" .Config.Image}}', "1.2"],
		['{{strSlice "abcdef" 2}} {{strSlice "abcdef" 1 3}} {{strSlice "ab" 5}}', "cdef bc "],
		['{{toUpper "ab"}}{{toLower "CD"}}', "ABcd"],
		['{{replace 1 "a" "b" "aaa"}} {{replace -1 "a" "b" "aaa"}}', "baa bbb"],
		["{{range $port, $_ := .NetworkSettings.Ports}}{{$port}}{{end}}", "80/tcp"],
	])("%s", async (text, expected) => {
		expect(await tagsTemplate(text, nowhere).render(inspect)).toBe(expected);
	});

	test.each([
		[
			"{{.NetworkSettings.IPAddress}} {{.NetworkSettings.Gateway}} {{.NetworkSettings.MacAddress}}",
			"172.17.0.3 172.17.0.1 02:42:ac:11:00:03",
		],
		["{{.NetworkSettings.IPPrefixLen}} {{.NetworkSettings.GlobalIPv6Address}}", "16 "],
		["{{.NetworkSettings.Bridge}}{{.NetworkSettings.SecondaryIPAddresses | len}}", "0"],
		['{{.Config.Labels | len}} {{mIndex "x" .Config.Labels}} {{.Config.OnBuild | len}}', "0  0"],
		["{{.Config.StopSignal}}{{.State.Health.Status}}{{.HostConfig.Runtime}}", ""],
		['{{(index (index .NetworkSettings.Ports "80/tcp") 0).HostIP}}', "0.0.0.0"],
		["{{with .NetworkSettings.Networks.bridge}}{{.IPAddress}} {{.GwPriority}}{{end}}", "172.17.0.3 0"],
	])("has the fields that API 1.52 leaves out: %s", async (text, expected) => {
		const bridge = { IPAddress: "172.17.0.3", Gateway: "172.17.0.1", IPPrefixLen: 16, MacAddress: "02:42:ac:11:00:03" };
		const ports = { "80/tcp": [{ HostIp: "0.0.0.0", HostPort: "8001" }] };
		const response = {
			Id: "a",
			Config: { Labels: null },
			HostConfig: { NetworkMode: "bridge" },
			NetworkSettings: { SandboxID: "s", Ports: ports, Networks: { bridge } },
		};
		expect(await tagsTemplate(text, nowhere).render(response)).toBe(expected);
	});

	test("fetches a document once, whatever the order of execution is", async () => {
		const asked: string[] = [];
		const get = async (url: string) => {
			asked.push(url);
			return Buffer.from(JSON.stringify({ a: { b: url, n: 7 } }));
		};
		const text =
			'{{jsonParse (httpGet "http://x") "a::b"}},{{jsonParse (httpGet "http://y") "a::n"}},{{jsonParse (httpGet "http://x") "z"}}';
		expect(await tagsTemplate(text, get).render(inspect)).toBe("http://x,7,");
		expect(asked).toEqual(["http://x", "http://y"]);
	});
});

test("refuses an invalid template immediately", () => {
	expect(() => tagsTemplate("{{.Name", nowhere)).toThrow(expect.objectContaining({ code: "TEMPLATE_PARSE" }));
});

test("a field that Docker does not have is an error", async () => {
	await expect(tagsTemplate("{{.Nothing}}", nowhere).render(inspect)).rejects.toMatchObject({
		code: "TEMPLATE_EXECUTE",
	});
});

test("a document that cannot be fetched is an error", async () => {
	await expect(tagsTemplate('{{httpGet "http://x"}}', nowhere).render(inspect)).rejects.toThrow("no documents here");
});
