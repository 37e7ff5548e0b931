import { decodeTextInSteps } from "../../../agent/http/handler/body.ts";
import { parseTxn } from "../../../agent/http/routes/kv/txn-operations.ts";
import { parseDeregistration, parseRegistration } from "../../../agent/registration/catalog-registration.ts";
import { parseServiceRegistration, parseServiceRegistrations } from "../../../agent/registration/service-bodies.ts";
import { parseBody } from "../../../lib/json/index.ts";
import { filesIn, filled } from "../samples.ts";
import { catchExpected, inPasses, type Target, withCode } from "../target.ts";

const bytesMax = 4 * 1024 * 1024;
const rules = { source: "api", lenient: false, scriptChecks: true } as const;
const isRefusal = withCode(
	...["JSON_INVALID", "JSON_FIELD_INVALID", "SERVICE_INVALID", "CHECK_INVALID", "CATALOG_INVALID", "HTTP_BAD_REQUEST"],
);

/** Fuzzes transactions, and the request bodies that register services, checks and nodes. */
export const target: Target = {
	bytesMax,
	*samples() {
		yield '{"Name": "web", "ID": "w1", "Port": 80, "Tags": ["a"], "Meta": {"b": "c"}, "Check": {"HTTP": "http://x/", "Interval": "10s"}}';
		for (const file of filesIn(
			"test/conformance/http/scenarios",
			/^(?:txn|catalog|agent-service)\.json$/,
			Number.POSITIVE_INFINITY,
		))
			yield* bodiesIn(file);

		const node = '{"Node": "a", "Address": "b", ';
		yield filled(1_500_000, `${node}"TaggedAddresses": {`, (number) => `"${number}":"a",`, '"a":"b"}}');
		yield filled(1_000_000, `${node}"Checks": [`, (number) => `{"Name":"${number}"},`, '{"Name":"a"}]}');
		yield filled(500_000, '{"Name": "web", "Tags": [', '"a",', '"a"]}');
		yield filled(500_000, '{"Name": "web", "Checks": [', '{"TTL":"1s"},', "{}]}");
		yield JSON.stringify({ Name: "web", Checks: Array(1024).fill({ HTTP: "http://a/", Interval: "1s" }) });

		for (const [before, after] of [
			['{"', '": 1}'],
			['{"Name": "', '"}'],
			['{"Name": "a", "Address": "', '"}'],
			['{"Name": "a", "Meta": {"b": "', '"}}'],
			['{"Name": "a", "Check": {"TTL": "', '"}}'],
			['{"Name": "a", "Check": {"Interval": "1s", "HTTP": "http://a/', '"}}'],
			['{"Address": "a", "Node": "', '"}'],
		])
			for (const part of ["é", "1s"]) yield `${before}${part.repeat(bytesMax / 2 - 64)}${after}`;

		const service = (number: number) => ({ Name: `web-${number}`, Tags: ["a", "b"], Check: { TTL: "10s" } });
		yield JSON.stringify(Array.from({ length: 1000 }, (_, number) => service(number)));
	},
	run(input, nextPass) {
		const text = catchExpected(() => inPasses(decodeTextInSteps(input), nextPass), withCode("TEXT_ENCODING"));
		if (text === undefined) return;
		nextPass();

		const body = inPasses(parseBody(text), nextPass);
		nextPass();
		catchExpected(() => parseServiceRegistration(body, rules), isRefusal);
		nextPass();
		catchExpected(() => inPasses(parseServiceRegistrations(body, rules), nextPass), isRefusal);
		nextPass();
		catchExpected(() => parseRegistration(body, "dc1"), isRefusal);
		nextPass();
		catchExpected(() => parseDeregistration(body), isRefusal);
		nextPass();
		catchExpected(() => parseTxn(body, "dc1"), isRefusal);
	},
};

function bodiesIn(file: Buffer): string[] {
	const bodies: string[] = [];
	JSON.parse(file.toString(), (name, value: unknown) => {
		if (name === "body" && typeof value === "object") bodies.push(JSON.stringify(value));
		return value;
	});
	return bodies;
}
