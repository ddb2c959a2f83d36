using System.Net;
using System.Net.Sockets;
using System.Text;
using Azure.Data.Tables;

namespace Baton.Storage.Tests.Tables;

/// <summary>A table service that answers by script and counts what it was sent. Above it everything is as Baton opens it.</summary>
public sealed class ScriptedService : HttpMessageHandler
{
    private const string Error = """{"odata.error":{"code":"CODE","message":{"lang":"en-US","value":"As scripted."}}}""";
    private readonly Queue<Func<HttpResponseMessage>> _answers = new();

    public int Requests { get; private set; }

    public TableClient Open() => BatonStorage.Open(
        new StorageOptions { ConnectionString = "AccountName=acct;AccountKey=a2V5" },
        options =>
        {
            TestMachine.Connect(options);
            options.Transport = BatonStorage.Over(this);
        }).Tables.GetTableClient("t");

    public ScriptedService Answer(HttpStatusCode status, string? code = null)
    {
        var body = code is null ? "" : Error.Replace("CODE", code, StringComparison.Ordinal);
        _answers.Enqueue(() => new HttpResponseMessage(status) { Content = new StringContent(body, Encoding.UTF8, "application/json") });
        return this;
    }

    public ScriptedService Fail(HttpRequestError error)
    {
        _answers.Enqueue(() => throw new HttpRequestException(error, "The connection failed, as scripted."));
        return this;
    }

    /// <summary>As the runtime does where the peer dies in the moment in which the connection is made.</summary>
    public ScriptedService FailBare()
    {
        _answers.Enqueue(() => throw new SocketException((int)SocketError.NotConnected));
        return this;
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Requests++;
        return Task.FromResult(_answers.Count > 0 ? _answers.Dequeue()() : new HttpResponseMessage(HttpStatusCode.NoContent));
    }
}
