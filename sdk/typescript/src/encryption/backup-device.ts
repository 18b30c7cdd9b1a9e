/** The id of the device that receives messages for a user's backup. It never connects, so omit it when you list or count devices. */
export const BACKUP_DEVICE = "~backup-device";
