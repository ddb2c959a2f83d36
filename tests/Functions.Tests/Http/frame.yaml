# What docs/openapi.yaml says beside its operations and schemas.
openapi: 3.1.0
info:
  title: Baton
  license: {name: MIT, identifier: MIT}
  description: |
    Every path of the control plane, the nodes and the gateway. [HTTP API](reference/http-api.md) explains them.

    - Paths below `/api` belong to the control plane. The others belong to a node, a gateway or both, as their `servers` say.
      Clients use the gateway.
    - An operation with `x-baton-token-right` also takes an access token instead of a key. Replace `/api/` in its path by
      `/api/bearer/`, and send `Authorization: Bearer TOKEN`. `read` needs a role of `Oidc:Readers` or `Oidc:Operators`, and
      `operate` one of `Oidc:Operators`.
    - LSNs, terms, time ticks and broadcast ids are integers of at least 1 and below 2^53.
    - Fields that are not `required` may be omitted from a request. A response omits fields without a value.
    - A write rejects unknown query parameters with 400. A read ignores them, and the response header
      `X-Baton-Ignored-Query` lists them.
    - A JSON body may have the type `application/json`, `text/json` or any that ends with `+json`.
    - Each body, list and number states its own limits. [Limits](reference/limits.md) has the limits of a whole
      process, such as bodies in flight.
servers:
  - {url: 'http://127.0.0.1:7071', description: control plane}
components:
  securitySchemes:
    functionKey:
      type: apiKey
      in: header
      name: x-functions-key
      description: >-
        A key of the function app. Joins, heartbeats, the channels of topics, CDC reports
        and broadcast acks also need `controlSecret`.
    adminKey:
      type: apiKey
      in: header
      name: x-functions-key
      description: The function app's admin key. It is also valid wherever a function key is.
    clientSecret:
      type: http
      scheme: bearer
      description: >-
        `Cluster:ClientSecret`, or a superuser's access token. Any other valid access token is accepted where `user` is, and needs the
        same rights.
    gatewaySecret: {type: http, scheme: bearer, description: '`Cluster:GatewaySecret`.'}
    replicationSecret:
      type: http
      scheme: bearer
      description: '`Cluster:ReplicationSecret`: the cluster''s `token` in a replicate configuration.'
    controlSecret: {type: http, scheme: bearer, description: '`Cluster:Secret`. It is valid on every route of a node.'}
    user:
      type: http
      scheme: basic
      description: 'A named user and its password. [Users](reference/http-api.md#users) lists the right that each path needs.'
  responses:
    Problem:
      description: An error. `code` identifies it, and each code has one HTTP status.
      headers:
        Retry-After: {description: 'With 429 and 503: seconds.', schema: {type: integer}}
      content: {application/problem+json: {}}
