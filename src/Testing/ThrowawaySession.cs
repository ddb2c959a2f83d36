using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;

namespace Baton.Testing;

/// <summary>One run of <c>baton local --throwaway</c>, and the client of its control routes.</summary>
internal sealed class ThrowawaySession : IAsyncDisposable
{
    /// <summary>Longer than the tool's own timeouts, whose errors say more.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(5);

    private readonly ToolProcess _process;
    private readonly HttpClient _control;

    private ThrowawaySession(ToolProcess process, JsonNode ready)
    {
        _process = process;
        Ready = ready;
        _control = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri((string)ready["control"]!),
            Timeout = RequestTimeout,
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", new BatonEndpoints(ready).ClientSecret) },
        };
    }

    /// <summary>The line that the tool printed when it was ready.</summary>
    public JsonNode Ready { get; }

    public Task<int> Exited => _process.Exited;

    public static async Task<ThrowawaySession> StartAsync(BatonOptions options, string[] flags, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (options.StartTimeout <= TimeSpan.Zero)
        {
            throw new ArgumentException($"StartTimeout is {options.StartTimeout}. Give a time above zero.", nameof(options));
        }

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(options.StartTimeout);
        var tool = BatonTool.Find(options);
        var nodes = options.Nodes.ToString(CultureInfo.InvariantCulture);
        var process = tool.Start(["local", "--throwaway", "--nodes", nodes, .. flags, .. options.Arguments]);
        try
        {
            if (await process.ReadyLine.WaitAsync(deadline.Token).ConfigureAwait(false) is { } line)
            {
                return new ThrowawaySession(process, JsonNode.Parse(line)!);
            }

            // A tool that is too old rejects the flags, and does not say what to do.
            await tool.CheckVersionAsync(deadline.Token).ConfigureAwait(false);
            throw new BatonException($"Baton did not start. {process.Output}");
        }
        catch (Exception e)
        {
            var output = process.Output;
            await process.DisposeAsync().ConfigureAwait(false);
            ct.ThrowIfCancellationRequested();
            if (e is OperationCanceledException)
            {
                throw new TimeoutException(
                    $"Baton was not ready within its StartTimeout of {options.StartTimeout}. Raise that on a slow machine. {output}", e);
            }

            throw;
        }
    }

    public Task<string> KillLeaderAsync(string topic, int partition, CancellationToken ct)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentOutOfRangeException.ThrowIfNegative(partition);
        return PostAsync($"kill-leader?topic={Uri.EscapeDataString(topic)}&partition={partition}", ct);
    }

    public async Task<string> PostAsync(string route, CancellationToken ct)
    {
        try
        {
            using var response = await _control.PostAsync(route, content: null, ct).ConfigureAwait(false);
            var text = await response.Content.ReadAsStringAsync(ct).ConfigureAwait(false);
            return response.IsSuccessStatusCode ? text : throw new BatonException(text);
        }
        catch (HttpRequestException e)
        {
            throw new BatonException($"Baton did not respond to {route}: {e.Message} {_process.Output}", e);
        }
    }

    public ValueTask DisposeAsync()
    {
        _control.Dispose();
        return _process.DisposeAsync();
    }
}
