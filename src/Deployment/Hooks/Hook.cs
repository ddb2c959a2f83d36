using System.Collections;
using Baton.Deployment.Certificates;
using Baton.Deployment.Clients;
using Baton.Deployment.Networks;
using Baton.Deployment.Rollout;
using Baton.Deployment.Secrets;
using Baton.Deployment.Settings;

namespace Baton.Deployment.Hooks;

/// <summary>The steps of azd's hooks, in order. A step sees what earlier ones have set, and the first failure stops azd.</summary>
public static class Hook
{
    /// <summary>Runs a hook in the process that azd has started, whose variables are the environment's values.</summary>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(HookEvent hookEvent)
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value ?? ""));
        var hook = new HookContext
        {
            Dependencies = DeploymentDependencies.OfThisMachine(),
            Settings = new(variables),
            ProjectFolder = ProjectOf(Environment.CurrentDirectory),
            HomeFolder = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            Output = Console.Out,
            Error = Console.Error,
        };
        return RunAsync(StepsOf(hookEvent), hook);
    }

    internal static async Task<int> RunAsync(IEnumerable<Func<HookContext, Task>> steps, HookContext hook)
    {
        try
        {
            foreach (var step in steps)
            {
                await step(hook);
            }

            return 0;
        }
        catch (Exception e) when (e is DeploymentException or IOException or UnauthorizedAccessException)
        {
            hook.Warn(e.Message);
            return 1;
        }
    }

    internal static Func<HookContext, Task>[] StepsOf(HookEvent hookEvent) => hookEvent switch
    {
        HookEvent.Preprovision =>
        [
            PackedSettings.UnpackAsync,
            SettingValues.CheckAsync,
            RunningRelease.CheckAsync,
            KubeConfig.ProtectAsync,
            LastProvisioning.CheckAsync,
            TeamResources.CheckAsync,
            PairedSetting.RecordAsync,
            ClusterSecrets.SettleAsync,
            KafkaSetting.SettleAsync,
            NodeCertificate.IssueAsync,
            TemplateText.CheckAsync,
            AppProvider.RegisterAsync,
            Peerings.RepairAsync,
            PrivateNetwork.WarnIfOutsideAsync,
        ],
        HookEvent.Postprovision => [ProvisionedDigests.RecordAsync, PackedSettings.TakeProvisionedAsync],
        HookEvent.Predeploy =>
        [
            PackedSettings.UnpackAsync,
            SettingValues.CheckAsync,
            RunningRelease.CheckAsync,
            TemplateText.CheckAsync,
            PrivateNetwork.RequireInsideAsync,
            LastProvisioning.CheckAsync,
            KafkaCertificate.IssueAsync,
        ],
        HookEvent.ControlPlanePostdeploy => [ControlPlaneStart.CompleteAsync],
        HookEvent.NodePredeploy => [KubeConfig.ProtectAsync],
        HookEvent.NodePostdeploy => [NodeRollout.CompleteAsync],
        HookEvent.Postdeploy => [DeploymentCheck.RunAsync, KafkaPorts.CheckAsync, ClientSetup.RunAsync],
        HookEvent.Predown => [PackedSettings.UnpackAsync, PairedSetting.RecordAsync, StorageLock.CheckAsync, KeptValues.SaveAsync],
        HookEvent.Postdown => [KeptValues.RestoreAsync],
        HookEvent.TemplatePreprovision => [TemplateText.CheckAsync],
        _ => throw new ArgumentOutOfRangeException(nameof(hookEvent)),
    };

    // azd starts a hook in the folder of its entry point, which is inside the project.
    private static string ProjectOf(string folder) =>
        File.Exists(Path.Combine(folder, "azure.yaml")) || Path.GetDirectoryName(folder) is not { } parent ? folder : ProjectOf(parent);
}
