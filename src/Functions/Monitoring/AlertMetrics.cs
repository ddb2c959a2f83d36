using System.Diagnostics.Metrics;
using Baton.Edge.Telemetry;

namespace Baton.Functions.Monitoring;

/// <summary>The samples that the timer records for the alerts of <c>infra/alerts.bicep</c> and <c>telemetry/alerts.yaml</c>.</summary>
internal sealed class AlertMetrics
{
    private readonly IEnumerable<FlushMetrics> _exporters;
    private readonly Gauge<long> _probePassed;
    private readonly Gauge<int> _pairUnprotected;

    public AlertMetrics(IMeterFactory meters, IEnumerable<FlushMetrics> exporters)
    {
        var meter = meters.Create("Baton.Alerts");
        _exporters = exporters;

        // A time and no flag, because OTLP repeats a gauge's last value, also after the timer has stopped.
        _probePassed = meter.CreateGauge<long>(
            "baton_probe_passed_timestamp_seconds", description: "When the timer found its probe handled by a trigger; 0 if it was not.");
        _pairUnprotected = meter.CreateGauge<int>("baton_pair_unprotected", description: "1 if the timer found the pair unprotected.");
    }

    /// <summary>Whether anything receives the samples.</summary>
    public bool AreExported => _probePassed.Enabled;

    public void RecordProbe(string trigger, DateTimeOffset? passedAt) =>
        _probePassed.Record(passedAt?.ToUnixTimeSeconds() ?? 0, new KeyValuePair<string, object?>("trigger", trigger));

    public void RecordPair(bool isUnprotected) => _pairUnprotected.Record(isUnprotected ? 1 : 0);

    /// <summary>Exports now. The platform may stop an idle instance before the next export, and a missing sample raises an alert.</summary>
    public void Flush()
    {
        foreach (var flush in _exporters)
        {
            flush();
        }
    }
}
