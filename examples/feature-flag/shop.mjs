// A shop with a new checkout behind a flag: node shop.mjs HOST PORT. The key flags/new-checkout is the percentage of
// the customers that get it. Changes apply immediately. While the agent does not answer, the last value stays.
import { createHash } from "node:crypto";
import { createServer } from "node:http";
import { createClient } from "disco/client";

const [host, port] = process.argv.slice(2);
const client = createClient({ address: process.env.CONSUL_HTTP_ADDR });
let percent = 0;

/** The same customer always gets the same answer, and keeps the new checkout when the percentage grows. */
function isNew(customer) {
	const place = createHash("sha256").update(`new-checkout ${customer}`).digest().readUInt32BE(0) / 2 ** 32;
	return place * 100 < percent;
}

createServer((request, response) => {
	const customer = new URL(request.url ?? "/", "http://localhost").searchParams.get("customer") ?? "";
	response.end(isNew(customer) ? "new checkout\n" : "old checkout\n");
}).listen(Number(port), host);

for await (const { value } of client.changes.key("flags/new-checkout")) {
	const wanted = Number(value === undefined ? 0 : Buffer.from(value.Value ?? "", "base64").toString());
	// A typing error changes nothing.
	if (wanted >= 0 && wanted <= 100) percent = wanted;
	else console.error(`flags/new-checkout is no percentage; it stays ${percent}`);
}
