// node-oidc-provider for services: client credentials, refresh, introspection, revocation; opaque tokens in Redis.
// Environment: PORT, REDIS_PORT, CLIENT_ID, CLIENT_SECRET.
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import cluster from 'node:cluster';
import { availableParallelism } from 'node:os';
import { Redis } from 'ioredis';
import { Provider } from 'oidc-provider';

const { PORT, REDIS_PORT, CLIENT_ID, CLIENT_SECRET } = process.env;
const redis = new Redis({ host: '127.0.0.1', port: Number(REDIS_PORT) });

// What the provider asks of a store.
class Store {
  constructor(model) {
    this.model = model;
  }

  key(id) {
    return `${this.model}:${id}`;
  }

  async upsert(id, payload, seconds) {
    await redis.set(this.key(id), JSON.stringify(payload), 'EX', seconds);
  }

  async find(id) {
    const stored = await redis.get(this.key(id));
    return stored === null ? undefined : JSON.parse(stored);
  }

  async consume(id) {
    const stored = await redis.get(this.key(id));
    const used = { ...JSON.parse(stored), consumed: Math.floor(Date.now() / 1000) };
    await redis.set(this.key(id), JSON.stringify(used), 'KEEPTTL');
  }

  async destroy(id) {
    await redis.del(this.key(id));
  }
}

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const resource = 'urn:quorate:bench';
const provider = new Provider(`http://127.0.0.1:${PORT}`, {
  adapter: Store,
  clients: [
    {
      client_id: CLIENT_ID,
      client_secret: CLIENT_SECRET,
      grant_types: ['client_credentials', 'password', 'refresh_token'],
      redirect_uris: [],
      response_types: [],
      scope: 'api',
      id_token_signed_response_alg: 'ES256',
    },
  ],
  scopes: ['api'],
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id }) }),
  issueRefreshToken: () => true,
  rotateRefreshToken: true,
  jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), alg: 'ES256', use: 'sig' }] },
  cookies: { keys: [randomBytes(16).toString('hex')] },
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    introspection: { enabled: true },
    revocation: { enabled: true },
    resourceIndicators: {
      enabled: true,
      defaultResource: () => resource,
      getResourceServerInfo: () => ({ scope: 'api', audience: resource, accessTokenTTL: 86400, accessTokenFormat: 'opaque' }),
    },
  },
});
// The first refresh token of somebody who need not prove anything here.
const signIn = async (ctx) => {
  const { client, params } = ctx.oidc;
  const grant = new provider.Grant({ accountId: params.username, clientId: client.clientId });
  grant.addResourceScope(resource, 'api');
  const grantId = await grant.save();
  const token = { accountId: params.username, client, grantId, gty: 'password', resource, scope: 'api' };
  ctx.body = { refresh_token: await new provider.RefreshToken(token).save(), token_type: 'Bearer' };
};
provider.registerGrantType('password', signIn, ['username', 'password']);
provider.on('server_error', (_, error) => console.error(error));
// One worker for each core. They exit with this process.
if (cluster.isPrimary) for (let n = 0; n < availableParallelism(); n++) cluster.fork();
else provider.listen(Number(PORT), '127.0.0.1').keepAliveTimeout = 60_000;
