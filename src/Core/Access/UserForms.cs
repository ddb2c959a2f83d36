using System.Security.Cryptography;
using Baton.Core.Metadata;

namespace Baton.Core.Access;

/// <summary>Whether users and ACLs are well-formed. Each check returns the problem, or null. No problem quotes a salt or a key.</summary>
public static class UserForms
{
    /// <summary>Checks the name of a user.</summary>
    public static string? CheckName(string? name) =>
        name == Acl.Wildcard ? "A user cannot be called '*': in an ACL that means every user." : Text(name, "A user's name");

    /// <summary>Checks an ACL.</summary>
    public static string? Check(Acl? acl) =>
        acl is null ? "An ACL is missing."
        : !Enum.IsDefined(acl.Resource) ? "The resource of an ACL is unknown."
        : !Enum.IsDefined(acl.Pattern) ? "The pattern of an ACL is unknown."
        : !Enum.IsDefined(acl.Operation) ? "The operation of an ACL is unknown."
        : acl is { Resource: AclResource.Cluster, Name: not Acl.ClusterName } ? $"In an ACL the cluster's name is '{Acl.ClusterName}'."
        : Text(acl.User, "The user of an ACL") ?? Text(acl.Name, "The name in an ACL");

    /// <summary>Checks a verifier.</summary>
    public static string? Check(ScramVerifier? verifier) =>
        verifier is null ? "A verifier is missing."
        : !Enum.IsDefined(verifier.Mechanism) ? "The mechanism of a verifier is unknown."
        : verifier.Iterations is < ScramVerifier.MinIterations or > ScramVerifier.MaxIterations
            ? $"iterations must be {ScramVerifier.MinIterations} to {ScramVerifier.MaxIterations}."
        : DecodedLength(verifier.Salt) < 1 ? $"salt must be 1 to {MetadataLimits.MaxSaltBytes} bytes in base64."
        : Keys(verifier.Mechanism, verifier.Current) ?? (verifier.Previous is null ? null : Keys(verifier.Mechanism, verifier.Previous))
            ?? SessionIds(verifier.Current.SessionIds) ?? SessionIds(verifier.Previous?.SessionIds);

    internal static string? Check(PutUser command) => CheckName(command.Name)
        ?? command.Verifiers.Select(Check).FirstOrDefault(problem => problem is not null)
        ?? (command.Verifiers.Count == 0 || command.Verifiers.DistinctBy(v => v.Mechanism).Count() < command.Verifiers.Count
            ? "verifiers must have at least one verifier, and at most one for each mechanism."
            : command.IfStoredKey is { } key && DecodedLength(key) < 1 ? "ifStoredKey must be a key in base64."
            : null);

    internal static string? Check(IReadOnlyList<Acl> acls) => acls.Count is < 1 or > MetadataLimits.MaxAclsPerCommand
        ? $"acls must have 1 to {MetadataLimits.MaxAclsPerCommand} ACLs. Send more as several commands of one request."
        : acls.Select(Check).FirstOrDefault(problem => problem is not null);

    private static string? SessionIds(string? text) => text?.Split(' ') is not { } ids
        || (ids.Length <= ScramKeys.MaxSessionIds && ids.All(id => id.Length == ScramKeys.SessionIdLength && id.All(char.IsAsciiHexDigit)))
            ? null
            : $"sessionIds must be 1 to {ScramKeys.MaxSessionIds} ids of {ScramKeys.SessionIdLength} hex digits, separated by spaces.";

    private static string? Keys(ScramMechanism mechanism, ScramKeys keys)
    {
        var length = mechanism == ScramMechanism.Sha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
        return DecodedLength(keys.StoredKey) == length && DecodedLength(keys.ServerKey) == length
            ? null
            : $"storedKey and serverKey of this mechanism must be {length} bytes each, in base64.";
    }

    // Only canonical base64 counts: keys are compared as text, and the salt goes into SCRAM messages as it is.
    private static int DecodedLength(string base64)
    {
        Span<byte> bytes = stackalloc byte[MetadataLimits.MaxSaltBytes];
        var isBase64 = Convert.TryFromBase64String(base64, bytes, out var length);
        return isBase64 && Convert.ToBase64String(bytes[..length]) == base64 ? length : -1;
    }

    internal static string? Text(string? text, string what) =>
        text is { Length: > 0 and <= MetadataLimits.MaxUserTextLength } && !text.Any(char.IsControl) && MetadataForms.IsWellFormed(text)
            ? null
            : $"{what} must be 1 to {MetadataLimits.MaxUserTextLength} characters of valid text, without control characters.";
}
