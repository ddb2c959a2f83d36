using System.Security.Cryptography;
using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// AlterUserScramCredentials. The changes of one user are made all or not at all, and this gateway enforces them before it responds.
/// As in Kafka, a new password ends no session. The metadata leader removes <see cref="PasswordTwins"/>.
/// </summary>
internal sealed class AlterUserScramCredentialsHandler(Catalogue catalogue, UserCache users)
    : IKafkaHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>
{
    private const int MaxAttempts = 8;

    public VersionRange Versions => new(0, 0);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    // The change may be to the connection's own rights, which every request depends on.
    public RequestFootprint FootprintOf(AlterUserScramCredentialsRequest request, RequestContext context) =>
        new(State.None, Writes: State.All);

    public AuditAuthor AuthorOf(AlterUserScramCredentialsRequest request) => AuditAuthor.Client;

    public Task<AlterUserScramCredentialsResponse> AuthorizeAsync(
        AlterUserScramCredentialsRequest request, Authorizer<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Alter, request);

    public AlterUserScramCredentialsResponse ErrorResponse(
        AlterUserScramCredentialsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Users().Select(name => new AlteredScramUser(name, error, message))]);

    public async Task<AlterUserScramCredentialsResponse> HandleAsync(AlterUserScramCredentialsRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var deletions = request.Deletions.ToLookup(d => d.Name, d => (ScramMechanism)d.Mechanism, StringComparer.Ordinal);
        var upsertions = request.Upsertions.ToLookup(u => u.Name, StringComparer.Ordinal);
        var results = await ConfigResources.HandleAsync(
            request.Users(),
            async (name, end) =>
            {
                var result = await AlterAsync(name, [.. deletions[name]], [.. upsertions[name]], end);
                return new AlteredScramUser(name, result.Error, result.Message);
            },
            ct);
        if (results.Any(r => r.Error == KafkaError.None))
        {
            await users.RefreshAsync(ct);
        }

        return new(0, results);
    }

    private static ScramVerifier VerifierOf(ScramUpsertion u) => new(
        (ScramMechanism)u.Mechanism,
        u.Iterations,
        Convert.ToBase64String(u.Salt.Span),
        ScramKeys.OfSalted((ScramMechanism)u.Mechanism, u.SaltedPassword.Span));

    // No password could ever match a salted password of another length.
    private static string? Check(ScramUpsertion u) =>
        u.SaltedPassword.Length == ((ScramMechanism)u.Mechanism == ScramMechanism.Sha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes)
            ? UserForms.Check(VerifierOf(u))
            : "The salted password must be as long as the mechanism's hash.";

    private async Task<AdminResult> AlterAsync(string name, ScramMechanism[] deletions, ScramUpsertion[] upsertions, CancellationToken ct)
    {
        ScramMechanism[] mechanisms = [.. deletions, .. upsertions.Select(u => (ScramMechanism)u.Mechanism)];
        if (!mechanisms.All(m => Enum.IsDefined(m)))
        {
            return new(KafkaError.UnsupportedSaslMechanism, "Unknown mechanism: give SCRAM-SHA-256 or SCRAM-SHA-512.");
        }

        if (mechanisms.Distinct().Count() < mechanisms.Length || (deletions.Length > 0 && upsertions.Length > 0))
        {
            return new(KafkaError.DuplicateResource, "A request may either delete or set a user's credentials, and each mechanism once.");
        }

        if ((UserForms.CheckName(name) ?? upsertions.Select(Check).FirstOrDefault(p => p is not null)) is { } problem)
        {
            return new(KafkaError.UnacceptableCredential, problem);
        }

        try
        {
            if (upsertions.Length > 0)
            {
                return await SetAsync(name, [.. upsertions.Select(VerifierOf)], ct);
            }

            await catalogue.WriteAsync([.. deletions.Select(m => new DeleteUser(name, m))], ct);
            return AdminResult.Ok;
        }
        catch (ApiException e)
        {
            return e.Error.Code == ApiErrorCode.NotFound ? new(KafkaError.ResourceNotFound, e.Message) : AdminResult.Of(e);
        }
    }

    // The write is conditional, so that it cannot take over the sessions of a password that was revoked after the read.
    private async Task<AdminResult> SetAsync(string name, ScramVerifier[] verifiers, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            var known = (await users.ReadAsync(ct)).Users;
            var stored = known.GetValueOrDefault(name)?.Verifiers ?? [];
            var replaced = Array.ConvertAll(verifiers, v => stored.FirstOrDefault(old => old.Mechanism == v.Mechanism));
            var condition = replaced.Concat(stored).FirstOrDefault(old => old is not null)?.Current.StoredKey;
            var put = new PutUser(name, [.. verifiers.Zip(replaced, (v, old) => v.KeepingSessionsOf(old))], IfStoredKey: condition);
            try
            {
                await catalogue.WriteAsync([put], ct);
                return AdminResult.Ok;
            }
            catch (ApiException e) when (condition is not null && e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.NotFound)
            {
                if (attempt == MaxAttempts)
                {
                    return new(KafkaError.RequestTimedOut, $"{e.Message} Send the request again.");
                }
            }
        }
    }
}
