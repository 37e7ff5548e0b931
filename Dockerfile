# Images of the four programs. `docker build -t disco-all .` builds the last one; `--target NAME` selects another. Only
# Docker is needed.
# The base images are ordinary public tags and can be replaced with --build-arg. Both must use the same Debian release,
# because Node is copied from one to the other. Their names include the registry, because Podman may refuse short names.
ARG NODE_IMAGE=docker.io/library/node:24-trixie-slim
ARG HAPROXY_IMAGE=docker.io/library/haproxy:3.2-trixie

FROM ${NODE_IMAGE} AS node

# Bundles the programs and the web UI. The other images get only the result.
FROM node AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
# The tools for tests and linting are most of the download, and the build does not use them.
RUN npm pkg delete $(printf 'devDependencies.%s ' @arethetypeswrong/cli @biomejs/biome @stryker-mutator/core \
		@stryker-mutator/vitest-runner axe-core dependency-cruiser knip oxlint oxlint-tsgolint playwright-core publint tsx typescript vitest) \
	&& npm ci --ignore-scripts
# .dockerignore lists the sources.
COPY . .
# GOMEMLIMIT makes esbuild collect its garbage in time for a server with 1 GB.
RUN GOMEMLIMIT=300MiB node scripts/build.mjs disco disco-registrator disco-template disco-env disco-start ui compiled && chmod -R a+rX examples edge \
	&& { [ ! -e /usr/local/LICENSE ] || cp /usr/local/LICENSE LICENSE.node; }

FROM node AS programs
COPY --from=build /src/dist /opt/disco
RUN ln -s /opt/disco/disco.js /usr/local/bin/disco \
	&& ln -s /opt/disco/disco-registrator.js /usr/local/bin/disco-registrator \
	&& ln -s /opt/disco/disco-template.js /usr/local/bin/disco-template \
	&& ln -s /opt/disco/disco-env.js /usr/local/bin/disco-env \
	&& mkdir -p /data /home/node/.local/share && chown 1000:1000 /data \
	&& ln -s /data /home/node/.local/share/disco && ln -s /data /var/lib/disco
# `disco cluster init` and `join` keep everything in the volume: the agent's data through the symlinks above, and the
# management token in this directory.
ENV NODE_ENV=production XDG_CONFIG_HOME=/data/config

# Follows the conventions of Consul's official image, so that its definitions work with the image name replaced
# (docs/migration/move.md).
FROM programs AS disco
COPY edge/consul/ /usr/local/bin/
RUN chmod 755 /usr/local/bin/consul /usr/local/bin/docker-entrypoint.sh \
	&& mkdir -p /consul/config /consul/data && chown -R 1000:1000 /consul
USER node
VOLUME /data /consul/data
EXPOSE 8500 8600 8600/udp
# Checks the list of datacenters, which needs no token, unlike `disco info`. With CONSUL_CLIENT_INTERFACE, the API is
# not on loopback.
HEALTHCHECK --interval=10s --timeout=5s --start-period=20s CMD disco info || disco catalog datacenters \
	|| disco catalog datacenters -http-addr="$(node -p 'os.networkInterfaces()[process.env.CONSUL_CLIENT_INTERFACE]?.[0].address ?? os.hostname()'):8500"
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["agent", "-server", "-bootstrap", "-data-dir=/data", "-client=0.0.0.0", "-ui"]

# Takes the arguments of gliderlabs/registrator, so its published `docker run` lines work with the image name replaced.
# It runs as root because Docker's socket belongs to root.
FROM programs AS registrator
# Setups that wait for the agent in a script start the program by the path that it has in the original image.
RUN ln -s /opt/disco/disco-registrator.js /bin/registrator
ENTRYPOINT ["disco-registrator"]
CMD []

# Newer versions of Node, such as 26, need libatomic, which HAProxy's image does not have.
FROM node AS node-libraries
RUN mkdir /libraries && for file in /usr/lib/*/libatomic.so.1; do [ ! -e "$file" ] || cp -L "$file" /libraries/; done

FROM ${HAPROXY_IMAGE} AS haproxy-with-node
USER root
COPY --from=node /usr/local/bin/node /usr/local/bin/node
COPY --from=node-libraries /libraries/ /usr/lib/
# Stops the build if the two base images do not fit together, for example Alpine and Debian.
RUN node --version

# The balancer alone, with each service at NAME.localhost.
FROM haproxy-with-node AS haproxy
COPY --from=build /src/dist /src/edge/by-name.sh /opt/disco/
RUN mkdir -p /run/disco && ln -s run/haproxy.sock /run/disco/ && chown haproxy:haproxy /run/disco
# The registrator warns about services on networks that have no container with this label.
LABEL disco.balancer=true
USER haproxy
STOPSIGNAL SIGTERM
ENV NODE_ENV=production
EXPOSE 8080
ENTRYPOINT ["sh", "/opt/disco/by-name.sh"]
CMD ["balancer", "-names-only", "-data-dir=/run/disco"]

# The sample service of the demo.
FROM node AS demo-api
COPY --chown=node examples/demo/api/server.mjs /opt/demo/server.mjs
USER node
EXPOSE 5000
CMD ["node", "/opt/demo/server.mjs"]

FROM node AS demo
COPY --chown=node examples/demo/walkthrough.mjs /opt/demo/walkthrough.mjs
USER node
CMD ["node", "/opt/demo/walkthrough.mjs"]

# Agent, registrator, disco-template and HAProxy in one container. edge/ starts and supervises them.
FROM haproxy-with-node AS together
COPY --from=build /src/dist /src/edge/health-check.sh /opt/disco/
# The health check needs socat, which older images of HAProxy lack.
RUN command -v socat || { apt-get update && apt-get install -y --no-install-recommends socat && rm -rf /var/lib/apt/lists/*; }
# /var/run becomes a relative symlink, because some versions of Docker reject `docker cp` if the socket is mounted under
# an absolute one. Users mount the host's /run below /host, where the agent's user must not reach its other sockets.
RUN ln -s /opt/disco/disco.js /usr/local/bin/disco \
	&& ln -s /opt/disco/disco-template.js /usr/local/bin/disco-template \
	&& ln -s /opt/disco/disco-registrator.js /usr/local/bin/disco-registrator \
	&& ln -s /opt/disco/disco-env.js /usr/local/bin/disco-env \
	&& echo 'disco:x:1000:1000::/data:/bin/sh' >>/etc/passwd && echo 'disco:x:1000:' >>/etc/group \
	&& mkdir -p /data && mkdir -m 700 /host && ln -sfn ../run /var/run
# This container must never become a service, because HAProxy would then serve the agent's API on its public port.
LABEL SERVICE_IGNORE=true disco.balancer=true
ENV NODE_ENV=production
STOPSIGNAL SIGTERM

# Serves containers at their domains, in the host's network (docs/start/domains.md).
FROM together AS edge
# Leases need these two programs.
RUN { command -v nft && command -v ip; } \
	|| { apt-get update && apt-get install -y --no-install-recommends nftables iproute2 && rm -rf /var/lib/apt/lists/*; }
# `disco-edge tools` installs these together with the programs.
COPY --from=build /src/examples /opt/examples
COPY --from=build /src/LICENSE* /opt/
# V8 uses a code cache only with the flags that it was written with. These are those of ENTRYPOINT and edge/child.ts.
RUN node --no-maglev /opt/disco/disco.compile.js disco-start disco-template \
	&& node --no-maglev --optimize-for-size /opt/disco/disco.compile.js disco
# `docker exec disco disco ...` finds its token in this directory. More malloc arenas would only cost memory.
ENV XDG_CONFIG_HOME=/data/agent/config MALLOC_ARENA_MAX=1
VOLUME /data
# Fails if HAProxy or another program in this container is broken, but not if an application is (docs/reference/installation.md).
# The timeout is long because the check is a long poll (edge/held-checks.ts). It has its own, short timeouts.
HEALTHCHECK --interval=5s --timeout=150s --retries=2 --start-period=30s CMD ["sh", "/opt/disco/health-check.sh", "/dev/disco-health.sock"]
ENTRYPOINT ["node", "--max-semi-space-size=1", "--v8-pool-size=1", "--no-maglev", "/opt/disco/disco-start.js", "edge"]
CMD []

# Everything for one machine, with each named container at NAME.localhost (examples/all-in-one).
FROM together AS all
COPY --from=build /src/edge/by-name.sh /opt/disco/
RUN mkdir -p /run/disco && ln -s /data/balancer/run/haproxy.sock /run/disco/ && chown 1000:1000 /data /run/disco
ENV HAPROXY_PORT=80
VOLUME /data
EXPOSE 80 443 8500 8600 8600/udp
HEALTHCHECK --interval=5s --timeout=150s --retries=2 --start-period=30s CMD ["sh", "/opt/disco/health-check.sh", "/run/disco/health.sock"]
ENTRYPOINT ["node", "/opt/disco/disco-start.js", "all"]
CMD []
