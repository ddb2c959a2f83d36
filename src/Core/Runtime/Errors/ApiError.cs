using System.Text.Json.Serialization;
using Baton.Core.Log.Producers;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Runtime.Errors;

/// <summary>The error codes of the HTTP API. Each has one status: see <see cref="ApiErrorCodeExtensions.Status"/>.</summary>
public enum ApiErrorCode
{
    /// <summary>400: the request itself is wrong; sending it again unchanged cannot succeed.</summary>
    InvalidArgument,

    /// <summary>401: no key or secret, or a wrong one.</summary>
    Unauthorized,

    /// <summary>403: the user lacks a right.</summary>
    Forbidden,

    /// <summary>403: switched off by a setting.</summary>
    FeatureDisabled,

    /// <summary>404: no such thing.</summary>
    NotFound,

    /// <summary>408: the request's body came too slowly.</summary>
    RequestTimeout,

    /// <summary>409: stale term or version, lock held, transaction over.</summary>
    Conflict,

    /// <summary>409: a direct write to a secondary, a replicated write to a primary, or one from the wrong source.</summary>
    ReplicateViolation,

    /// <summary>409: a Kafka producer's batch leaves out sequences: an earlier batch has not come, or never will.</summary>
    OutOfOrderSequence,

    /// <summary>409: a Kafka producer's batch was written long ago, and where is not remembered.</summary>
    DuplicateSequence,

    /// <summary>409: a Kafka producer with a later epoch has written.</summary>
    InvalidProducerEpoch,

    /// <summary>409: a Kafka producer's batch is outside its transaction.</summary>
    InvalidTransactionState,

    /// <summary>400: a record batch whose length or checksum is wrong.</summary>
    CorruptMessage,

    /// <summary>413: a body or message above its limit.</summary>
    PayloadTooLarge,

    /// <summary>416: a read below the retained history.</summary>
    RangeNotSatisfiable,

    /// <summary>421: this node does not lead the channel.</summary>
    NotLeader,

    /// <summary>429: a queue is full; try again after the given time.</summary>
    Overloaded,

    /// <summary>500: a fault of Baton's own. The detail says nothing of its inside.</summary>
    Internal,

    /// <summary>503: something that is needed cannot be reached; try again after the given time.</summary>
    Unavailable,

    /// <summary>409: an import cannot end yet, because a secondary lacks a part of it. A repeat goes on waiting.</summary>
    SecondaryBehind,
}

/// <summary>HTTP statuses of <see cref="ApiErrorCode"/>.</summary>
public static class ApiErrorCodeExtensions
{
    /// <summary>The HTTP status that carries <paramref name="code"/>.</summary>
    public static int Status(this ApiErrorCode code) => code switch
    {
        ApiErrorCode.InvalidArgument or ApiErrorCode.CorruptMessage => 400,
        ApiErrorCode.Unauthorized => 401,
        ApiErrorCode.Forbidden or ApiErrorCode.FeatureDisabled => 403,
        ApiErrorCode.NotFound => 404,
        ApiErrorCode.RequestTimeout => 408,
        ApiErrorCode.Conflict or ApiErrorCode.ReplicateViolation or ApiErrorCode.InvalidTransactionState => 409,
        ApiErrorCode.OutOfOrderSequence or ApiErrorCode.DuplicateSequence or ApiErrorCode.InvalidProducerEpoch => 409,
        ApiErrorCode.SecondaryBehind => 409,
        ApiErrorCode.PayloadTooLarge => 413,
        ApiErrorCode.RangeNotSatisfiable => 416,
        ApiErrorCode.NotLeader => 421,
        ApiErrorCode.Overloaded => 429,
        ApiErrorCode.Unavailable => 503,
        _ => 500,
    };
}

/// <summary>An error of the HTTP API as a value: what pure rules answer when they refuse.</summary>
/// <param name="Code">The code, which fixes the status.</param>
/// <param name="Detail">What is wrong and what to do about it, for the caller to read. Holds no secret and no storage detail.</param>
public sealed record ApiError(ApiErrorCode Code, string Detail)
{
    /// <summary>
    /// The longest detail, in characters. A detail may name what the caller sent, which may be megabytes: of a longer one the middle is
    /// left out, since what is wrong stands at its beginning and what to do at its end.
    /// </summary>
    public const int MaxDetailLength = 1_000;

    private const int DetailEndLength = 300;

    /// <summary>What is wrong and what to do about it, cut to <see cref="MaxDetailLength"/>.</summary>
    public string Detail { get; init => field = Shortened(value); } = Shortened(Detail);

    /// <summary>For code that must tell this error from others with its code. It is not stored with an operation's error.</summary>
    [JsonIgnore]
    public ErrorReason? Reason { get; init; }

    /// <summary>With <see cref="ApiErrorCode.ReplicateViolation"/> to a former source: where the channel left it by force.</summary>
    public ReplicateDeparture? Departure { get; init; }

    /// <summary>With <see cref="ApiErrorCode.Conflict"/> to a join: the address of the other process that has the node's id.</summary>
    public Uri? HeldBy { get; init; }

    /// <summary>
    /// With <see cref="ApiErrorCode.ReplicateViolation"/> for a mirrored topic or a group: the cluster that takes the write.
    /// </summary>
    public string? Primary { get; init; }

    /// <summary>With <see cref="ApiErrorCode.InvalidArgument"/> for a Kafka batch: the records that break the topic's policy.</summary>
    public IReadOnlyList<RejectedRecord>? Records { get; init; }

    /// <summary>With <see cref="ApiErrorCode.NotFound"/> for a partition's path: the channel that the partition has now.</summary>
    public string? Channel { get; init; }

    /// <summary>What to do, where programs compare the released <see cref="Detail"/>, which so cannot say it.</summary>
    public string? Fix { get; init; }

    /// <summary>The limit that the request exceeded. Repeating the request unchanged does not help.</summary>
    public Limit? Limit { get; init; }

    /// <summary>Its name. An error from another process has only the name, since that process has reported the rejection.</summary>
    public string? LimitName { get => field ?? Limit?.Name; init; }

    /// <summary>A 400 with <paramref name="detail"/>.</summary>
    public static ApiError InvalidArgument(string detail) => new(ApiErrorCode.InvalidArgument, detail);

    /// <summary>A 409 with <paramref name="detail"/>.</summary>
    public static ApiError Conflict(string detail) => new(ApiErrorCode.Conflict, detail);

    /// <summary>A 409 replicate violation with <paramref name="detail"/>.</summary>
    public static ApiError ReplicateViolation(string detail) => new(ApiErrorCode.ReplicateViolation, detail);

    /// <summary>This error as an exception.</summary>
    public ApiException ToException() => new(this);

    /// <summary>The same, with a <c>Retry-After</c> of one second if it is <see cref="ApiErrorCode.Unavailable"/>.</summary>
    public ApiException ToExceptionWithRetryAfter() => new(this) { RetryAfterSeconds = Code == ApiErrorCode.Unavailable ? 1 : null };

    private static string Shortened(string detail) => detail.Length <= MaxDetailLength
        ? detail
        : string.Concat(detail.AsSpan(0, MaxDetailLength - DetailEndLength - 1), "…", detail.AsSpan(detail.Length - DetailEndLength));
}

/// <summary>An <see cref="ApiError"/> on its way to the edge, which answers it as problem+json.</summary>
public sealed class ApiException : Exception
{
    /// <summary>Carries <paramref name="error"/>.</summary>
    public ApiException(ApiError error)
        : base(error.Detail) => Error = error;

    /// <summary>Carries an error of <paramref name="code"/>.</summary>
    public ApiException(ApiErrorCode code, string detail)
        : this(new ApiError(code, detail))
    {
    }

    /// <summary>The error.</summary>
    public ApiError Error { get; }

    /// <summary>Seconds for the Retry-After header, where the code is retryable.</summary>
    public int? RetryAfterSeconds { get; init; }

    /// <summary>The leader to go to, with <see cref="ApiErrorCode.NotLeader"/>, where this node knows it.</summary>
    public LeaderHint? Leader { get; init; }

    /// <summary>The first LSN that can be read, with <see cref="ApiErrorCode.RangeNotSatisfiable"/>.</summary>
    public long? FirstAvailable { get; init; }

    /// <summary>With <see cref="ApiErrorCode.ReplicateViolation"/> to a former source: where the channel left it by force.</summary>
    public ReplicateDeparture? Departure => Error.Departure;
}

/// <summary>A channel's leader, as far as the responding node knows.</summary>
public sealed record LeaderHint(string NodeId, Uri Endpoint, long Term);

/// <summary>The body of every error response (RFC 9457, application/problem+json).</summary>
/// <param name="Type">A URN naming the code.</param>
/// <param name="Title">The code in words.</param>
/// <param name="Status">The HTTP status again.</param>
/// <param name="Detail">What is wrong and what to do.</param>
/// <param name="Code">
/// 400 <c>InvalidArgument</c> and <c>CorruptMessage</c>, 401 <c>Unauthorized</c>, 403 <c>Forbidden</c> and <c>FeatureDisabled</c>, 404
/// <c>NotFound</c>, 408 <c>RequestTimeout</c>, 409 <c>Conflict</c>, <c>ReplicateViolation</c>, <c>OutOfOrderSequence</c>,
/// <c>DuplicateSequence</c>, <c>SecondaryBehind</c>, <c>InvalidProducerEpoch</c> and <c>InvalidTransactionState</c>, 413
/// <c>PayloadTooLarge</c>, 416 <c>RangeNotSatisfiable</c>, 421 <c>NotLeader</c>, 429 <c>Overloaded</c>, 500 <c>Internal</c>, 503
/// <c>Unavailable</c>.
/// </param>
/// <param name="Leader">With NotLeader: the node to retry at.</param>
/// <param name="FirstAvailable">With RangeNotSatisfiable: the first LSN that can be read.</param>
/// <param name="Departure">With ReplicateViolation to a former source: the channel's position at the forced promotion.</param>
/// <schema name="detail">maxLength: 1000</schema>
public sealed record Problem(
    string Type, string Title, int Status, string Detail, string Code, LeaderHint? Leader = null, long? FirstAvailable = null, ReplicateDeparture? Departure = null)
{
    /// <summary>The media type of a problem body.</summary>
    public const string MediaType = "application/problem+json";

    /// <summary>With Conflict to a join: the address of the other process that has the node's id.</summary>
    public Uri? HeldBy { get; init; }

    /// <summary>With <c>ReplicateViolation</c> for a mirrored topic or a group: the cluster that takes the write.</summary>
    public string? Primary { get; init; }

    /// <summary>With InvalidArgument for a Kafka batch: the first 10,000 records that violate the topic's policy.</summary>
    public IReadOnlyList<RejectedRecord>? Records { get; init; }

    /// <summary>With NotFound for a partition's path: the channel that the partition has now.</summary>
    public string? Channel { get; init; }

    /// <summary>With the refusal of a force update on a primary: how to promote it all the same.</summary>
    public string? Fix { get; init; }

    /// <summary>The name of the [limit](reference/limits.md) that the request exceeded.</summary>
    public string? Limit { get; init; }

    /// <summary>Which of several errors with this code it is. Most have none.</summary>
    public ErrorReason? Reason { get; init; }

    /// <summary>The body that says <paramref name="error"/>.</summary>
    public static Problem From(ApiError error, LeaderHint? leader = null)
    {
        ArgumentNullException.ThrowIfNull(error);
        var title = Titles.GetValueOrDefault(error.Code, "Error");
        return new Problem($"urn:baton:error:{error.Code}", title, error.Code.Status(), error.Detail, error.Code.ToString(), leader)
        {
            HeldBy = error.HeldBy,
            Primary = error.Primary,
            Records = error.Records,
            Channel = error.Channel,
            Fix = error.Fix,
            Limit = error.LimitName,
            Reason = error.Reason,
        };
    }

    private static readonly Dictionary<ApiErrorCode, string> Titles = new()
    {
        [ApiErrorCode.InvalidArgument] = "Invalid argument",
        [ApiErrorCode.Unauthorized] = "Unauthorized",
        [ApiErrorCode.Forbidden] = "Forbidden",
        [ApiErrorCode.FeatureDisabled] = "Feature disabled",
        [ApiErrorCode.NotFound] = "Not found",
        [ApiErrorCode.RequestTimeout] = "Request timeout",
        [ApiErrorCode.Conflict] = "Conflict",
        [ApiErrorCode.ReplicateViolation] = "Replicate violation",
        [ApiErrorCode.OutOfOrderSequence] = "Out of order sequence",
        [ApiErrorCode.DuplicateSequence] = "Duplicate sequence",
        [ApiErrorCode.InvalidProducerEpoch] = "Invalid producer epoch",
        [ApiErrorCode.InvalidTransactionState] = "Invalid transaction state",
        [ApiErrorCode.SecondaryBehind] = "Secondary behind",
        [ApiErrorCode.CorruptMessage] = "Corrupt message",
        [ApiErrorCode.PayloadTooLarge] = "Payload too large",
        [ApiErrorCode.RangeNotSatisfiable] = "Range not satisfiable",
        [ApiErrorCode.NotLeader] = "Not the leader",
        [ApiErrorCode.Overloaded] = "Overloaded",
        [ApiErrorCode.Unavailable] = "Unavailable",
        [ApiErrorCode.Internal] = "Internal error",
    };
}
