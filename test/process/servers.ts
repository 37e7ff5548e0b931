/**
 * Real servers that respond with one value. They read it from the variable VALUE, or from the rendered file `app.conf`.
 */

interface Server {
	readonly command: string;
	readonly files?: Readonly<Record<string, string>>;
	/** The template for `app.conf`. By default, it contains only the value. */
	readonly template?: string;
}

export const reloadSignals = {
	flask: "",
	gunicorn: "SIGHUP",
	uvicorn: "",
	npm: "SIGHUP",
	nginx: "SIGHUP",
	haproxy: "SIGUSR2",
};
export type ServerName = keyof typeof reloadSignals;

const pythonValue = 'import os\nvalue = os.environ.get("VALUE") or open("app.conf").read()\n';
const flaskApp = `${pythonValue}import flask
app = flask.Flask("app")
app.get("/")(lambda: value)
`;
const wsgiApp = `${pythonValue}def app(environ, start_response):
    start_response("200 OK", [])
    return [value.encode()]
`;
const asgiApp = `${pythonValue}async def app(scope, receive, send):
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": value.encode()})
`;

/** `value` is the template expression for the value. */
export function servers(host: string, port: number, value: string): Readonly<Record<ServerName, Server>> {
	const nodeApp = `const read = () => process.env.VALUE ?? require("fs").readFileSync("app.conf");
		let value = read();
		process.on("SIGHUP", () => (value = read()));
		require("http").createServer((_, response) => response.end(value)).listen(${port}, "${host}");`;

	return {
		flask: { command: `flask run --reload --host ${host} --port ${port}`, files: { "app.py": flaskApp } },
		gunicorn: {
			command: `gunicorn --workers 2 --graceful-timeout 2 --bind ${host}:${port} app:app`,
			files: { "app.py": wsgiApp },
		},
		uvicorn: { command: `uvicorn --lifespan off --host ${host} --port ${port} app:app`, files: { "app.py": asgiApp } },
		npm: { command: "npm start", files: { "package.json": '{"scripts":{"start":"node app.js"}}', "app.js": nodeApp } },
		nginx: {
			command: "nginx -e error.log -p . -c app.conf",
			template: `daemon off; pid nginx.pid; events {}
				http { access_log off; server { listen ${host}:${port}; return 200 '${value}'; } }`,
		},
		haproxy: {
			command: "haproxy -W -db -f app.conf",
			template: `frontend web
				mode http
				timeout client 5s
				bind ${host}:${port}
				http-request return status 200 content-type text/plain string ${value}\n`,
		},
	};
}
