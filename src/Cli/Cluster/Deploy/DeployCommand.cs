using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Text;
using Baton.Deployment;

namespace Baton.Cli.Cluster.Deploy;

/// <summary><c>deploy</c>: brings a pair in Azure to what a file says.</summary>
internal static class DeployCommand
{
    private const string Notes = """
        Run it in a checkout of Baton, after `azd auth login`. deploy/pair.example.jsonc is a file to start
        from, and docs/reference/pair-file.md has the keys. Run it again after a failure, to upgrade the pair,
        to renew its certificates, or to rebuild a deleted cluster. It never changes which cluster is the
        primary, and never discards data: it stops, and names the command to decide on.
        """;

    private static readonly Argument<string> File = new("file") { Description = "The pair's description, in JSON with comments." };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the checks, the plan and its price." };

    public static Command Create()
    {
        var command = new Command(
            "deploy",
            "Deploy a protected pair to Azure with azd, or bring one up to date. Exit code: 0 it passes `drill --region`, 1 it does not.");
        command.Arguments.Add(File);
        command.Options.Add(DryRun);
        command.Options.Add(Confirmation.Yes);
        command.SetAction((parsed, ct) =>
            ExitCode.OfAsync(() => Output.ToAsync(output => RunAsync(parsed, output, ct), () => ExitCode.CannotLook)));
        return command.WithNotes(Notes);
    }

    private static async Task<int> RunAsync(ParseResult parsed, Output output, CancellationToken ct)
    {
        try
        {
            var checkout = Checkout.Around(Machine.Folder);
            var file = new PairFileReader(parsed.GetRequiredValue(File), checkout).Read();
            var deployment = new PairDeployment(file, checkout, Machine.Deployment(file.Tenant), Say);
            return await deployment.RunAsync(parsed.GetValue(DryRun), parsed.GetValue(Confirmation.Yes), ct);
        }
        catch (DeploymentException e)
        {
            var lines = e.Message.Split('\n').Select(line => Printable.Plain(line.TrimEnd()));
            await ExitCode.SayAsync(string.Join(Environment.NewLine, lines));
            return ExitCode.CannotLook;
        }

        // The commands that it runs write to the same stream.
        void Say(string line)
        {
            output.Line(Printable.Plain(line).TrimEnd());
            output.Flush();
        }
    }
}
