import { expect, it } from "vitest";
import { interpolatedVariables } from "./interpolation.ts";
import { Redactor } from "./redactor.ts";

it.each([
	[{ DATABASE_URL: "postgres://shop:hunter2@db/shop" }, "wrong password hunter2"],
	[{ DATABASE_URL: "postgres://shop:hunter%402@db/shop" }, "wrong password hunter@2"],
	[{ API_KEY: "hunter+2=" }, "GET /?k=hunter%2B2%3D"],
	[{ API_KEY: "/hunter2" }, "invalid port /hunter2"],
	[{ DOCKER_PASSWORD: "hunter2" }, "invalid port hunter2"],
	[{ MYSQL_PWD: "hunter2" }, "denied: hunter2"],
	[{}, "invalid interpolation format for A.\nYou may need to escape any $ with another $.\nhunter${2"],
])("hides %j in %j", (env, text) => {
	const redactor = new Redactor();
	redactor.add(interpolatedVariables(env, ["compose.yaml"], [])[0]);
	expect(redactor.redact(text)).not.toContain("hunter");
});
