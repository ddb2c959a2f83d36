using System.Text;
using Baton.Deployment.Secrets;

namespace Baton.Cli.Tests;

/// <summary>An edited file that cannot be used is named, with the position or field.</summary>
public sealed class EditedFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-edited-").FullName;
    private readonly Operator _operator;

    public EditedFileTests() => _operator = new Operator(_folder, "hunter2");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("""{"controlPlane":"127.0.0.1:31071"}""", "clusters.a.controlPlane is \"127.0.0.1:31071\": not a valid URL")]
    [InlineData("""{"controlPlane":"localhost:31071"}""", "clusters.a.controlPlane is \"localhost:31071\": not a valid URL")]
    [InlineData("""{"controlPlane":"http://never-called.invalid","gateway":""}""", "clusters.a.gateway is \"\": not a valid URL")]
    [InlineData("""{"controlPlane":7071}""", "controlPlane' on line 1 has the wrong kind of value")]
    [InlineData("""{"url":"http://never-called.invalid"}""", "'clusters.a.controlPlane' is missing")]
    [InlineData("null", "'clusters.a.controlPlane' is missing")]
    [InlineData("\n{'controlPlane'}", "line 2, column 2 is not valid JSON")]
    public async Task In_the_list_of_clusters(string profile, string expected)
    {
        OwnerOnlyFile.Write(_operator.Configuration, Encoding.UTF8.GetBytes("""{"current":"a","clusters":{"a":""" + profile + "}}"));

        var run = await _operator.RunAsync("status");
        var completed = await _operator.RunAsync("[suggest:16]", "baton status -c ");

        Assert.Equal((2, 0), (run.ExitCode, completed.ExitCode));
        Assert.Contains(_operator.Configuration, run.Error, StringComparison.Ordinal);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\n\"functionKey\": hunter2}", "line 2, column 16 is not valid JSON")]
    [InlineData("""{"function_key": "hunter2"}""", "it has neither functionKey nor adminKey")]
    public async Task In_a_secrets_file(string text, string expected)
    {
        var file = Path.Combine(_folder, "secrets.json");
        OwnerOnlyFile.Write(file, Encoding.UTF8.GetBytes(text));

        var run = await _operator.RunAsync("connect", file, "--url", "http://never-called.invalid");

        Assert.Equal(2, run.ExitCode);
        Assert.StartsWith($"{file} is not a valid secrets file: {expected}", run.Error, StringComparison.Ordinal);
    }
}
