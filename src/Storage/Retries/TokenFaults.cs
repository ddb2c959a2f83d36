using Azure;
using Azure.Core;
using Azure.Identity;

namespace Baton.Storage.Retries;

/// <summary>
/// Makes a failure to get an access token look like an unreachable account: a <see cref="RequestFailedException"/> with status 0. The SDK
/// and every caller already treat that as transient, so none of them needs to know the exceptions of the identity library.
/// </summary>
internal sealed class TokenFaults(TokenCredential inner) : TokenCredential
{
    private const string ErrorCode = "AccessTokenUnavailable";

    /// <summary>Whether <paramref name="failure"/> is such a failure. Its request was never sent.</summary>
    public static bool Is(Exception? failure) => failure is RequestFailedException { Status: 0, ErrorCode: ErrorCode };

    /// <summary>The first such failure among <paramref name="failure"/> and its causes.</summary>
    public static Exception? Find(Exception? failure) => failure is null || Is(failure) ? failure : Find(failure.InnerException);

    public override AccessToken GetToken(TokenRequestContext requestContext, CancellationToken cancellationToken)
    {
        try
        {
            return inner.GetToken(requestContext, cancellationToken);
        }
        catch (AuthenticationFailedException failure)
        {
            throw Transient(failure);
        }
    }

    public override async ValueTask<AccessToken> GetTokenAsync(TokenRequestContext requestContext, CancellationToken cancellationToken)
    {
        try
        {
            return await inner.GetTokenAsync(requestContext, cancellationToken).ConfigureAwait(false);
        }
        catch (AuthenticationFailedException failure)
        {
            throw Transient(failure);
        }
    }

    // CredentialUnavailableException derives from it. The message is one line, because some callers log only the first.
    private static RequestFailedException Transient(AuthenticationFailedException failure) => new(
        0, $"Failed to get an access token for the storage account: {failure.Message.ReplaceLineEndings(" ")}", ErrorCode, failure);
}
