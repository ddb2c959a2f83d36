using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Core.Runtime.Time;

namespace Baton.Storage;

/// <summary>
/// The storage service's date, as far as its answers tell it: what several machines compare their dates by, so that none of their own
/// clocks matters. Before the first answer it is this machine's. Elapsed time and timers are the machine's: nobody sets them.
/// </summary>
/// <param name="machine">This machine's clock.</param>
public sealed class StorageTime(TimeProvider machine) : TimeProvider
{
    private readonly HeardDate _heard = new();

    /// <summary>What hears the date in the answers: part of a storage client's pipeline.</summary>
    public HttpPipelinePolicy Listener => new StorageDates(_heard, machine);

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => machine.LocalTimeZone;

    /// <inheritdoc/>
    public override long TimestampFrequency => machine.TimestampFrequency;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => HeardDate.Agreed(machine.GetUtcNow(), machine.GetElapsedTime(0), _heard, _heard);

    /// <inheritdoc/>
    public override long GetTimestamp() => machine.GetTimestamp();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        machine.CreateTimer(callback, state, dueTime, period);
}

/// <summary>Hears the date in the storage service's answers.</summary>
/// <param name="heard">Is told.</param>
/// <param name="time">Tells how long ago that was.</param>
public sealed class StorageDates(HeardDate heard, TimeProvider time) : HttpPipelinePolicy
{
    /// <inheritdoc/>
    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var sentAt = time.GetElapsedTime(0);
        ProcessNext(message, pipeline);
        Hear(message, sentAt);
    }

    /// <inheritdoc/>
    public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var sentAt = time.GetElapsedTime(0);
        await ProcessNextAsync(message, pipeline).ConfigureAwait(false);
        Hear(message, sentAt);
    }

    private void Hear(HttpMessage message, TimeSpan sentAt)
    {
        if (message.HasResponse && message.Response.Headers.Date is { } date)
        {
            heard.Hear(date, sentAt, time.GetElapsedTime(0));
        }
    }
}
