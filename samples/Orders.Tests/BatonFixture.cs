using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Baton.Orders.Tests;

public sealed class BatonFixture : IAsyncLifetime
{
    private readonly Process _baton = Process.Start(new ProcessStartInfo
    {
        FileName = AppContext.GetData("BatonPath") as string ?? "baton",
        Arguments = "local --throwaway",
        UseShellExecute = false,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    private JsonNode _cluster = null!;

    public string BootstrapServers => $"{_cluster["bootstrapServers"]}";

    public async Task InitializeAsync()
    {
        var errors = _baton.StandardError.ReadToEndAsync();
        _cluster = JsonNode.Parse(await _baton.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException(await errors))!;
    }

    public async Task KillLeaderAsync(string topic)
    {
        var secrets = JsonNode.Parse(await File.ReadAllTextAsync($"{_cluster["secretsFile"]}"))!;
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", $"{secrets["clientSecret"]}");
        var report = await http.GetFromJsonAsync<JsonNode>($"{_cluster["gateway"]}/status/topic?name={topic}");
        var leader = $"{report!["partitions"]![0]!["leader"]}";
        using var node = Process.GetProcessById((int)_cluster["nodes"]![leader]!["pid"]!);
        node.Kill();
    }

    public async Task DisposeAsync()
    {
        _baton.StandardInput.Close();
        await _baton.WaitForExitAsync();
        _baton.Dispose();
    }
}
